/** Decides whether `init` enables HTTPS. */

import { CliError, msg, suggest, type Text } from '@rollcall/deploy';
import { isPublicHost } from '@rollcall/membership';
import type { NodeChoice } from './choose-nodes.ts';
import type { Service } from './services.ts';

/** Asks the user. @returns undefined without a terminal */
export type Offer = (question: string) => Promise<boolean | undefined>;

/** The host names in the routes that the services will have. */
export function routedHosts(services: readonly Service[], nodes: readonly NodeChoice[]): string[] {
  const routes = services.map(
    (each) => nodes.find(({ service }) => service === each)?.route || each['x-rollcall']?.route,
  );
  return routes
    .join()
    .split(',')
    .flatMap((route) => /^\s*(?!tcp:)(?:tls:|sni:)?([^\s/]+)/.exec(route)?.[1] ?? []);
}

/** @throws CliError `USAGE` */
export function requireHostRoute(hosts: readonly string[]): void {
  if (hosts.length > 0) return;
  throw new CliError('USAGE', '--https requires a route with a host name, for the certificate', {
    advice: 'Add one, as in --route shop.example.com.',
  });
}

/**
 * For a server's app, if neither the file nor the command line has the setting.
 *
 * @param insisting the name of a framework that is configured to require HTTPS
 */
export async function chooseHttps(
  hosts: readonly string[],
  insisting: string | undefined,
  offer: Offer | undefined,
): Promise<{ https?: boolean; warning?: Text }> {
  if (insisting && hosts.length > 0) return { https: true };
  if (insisting)
    return {
      warning: msg`${insisting} is configured for HTTPS, which needs a host name: run ${suggest('init --route HOST --https')}.`,
    };
  const host = hosts.find(isPublicHost);
  if (!host) return {};
  const https = await offer?.(`Serve ${host} over HTTPS, with automatic certificates?`);
  return https === undefined
    ? {
        warning: msg`${host} is served without encryption. For automatic HTTPS, run ${suggest('init --https')}.`,
      }
    : { https };
}
