/** The node that watches an app. See docs/internals/monitor.md. */
import { posix } from 'node:path';
import { MONITOR_CONFIG_FILE, MONITOR_DIRECTORY } from '@rollcall/monitor';
import type { Spec } from '../../model/container.ts';
import { serviceEndpoints } from '../../model/endpoints.ts';
import { NO_PORT } from '../../model/service-variables.ts';

export const MONITOR_SECRET = posix.basename(MONITOR_CONFIG_FILE);

export function isMonitor({ spec }: { readonly spec: Spec | undefined }): boolean {
  return spec?.volumes?.[MONITOR_DIRECTORY] !== undefined;
}

/**
 * Only the networks depend on the app, so an ordinary deploy does not replace the monitor.
 *
 * @param plain the app's plain containers, with each of which it shares a network
 */
export function monitorSpec(cluster: string, plain: readonly Spec[]): Spec {
  const joined = new Set([cluster]);
  const networks = plain.flatMap((spec) => {
    const names = serviceEndpoints(spec, cluster).map(({ network }) => network);
    // A network with its own driver, such as macvlan, may have no address to spare.
    const own = spec.extras?.networks?.filter(({ definition }) => !definition?.driver) ?? [];
    const chosen = own.find(({ definition }) => definition) ?? own[0];
    if (!chosen || spec.isJob || names.some((name) => joined.has(name))) return [];
    const { network, definition } = chosen;
    joined.add(network);
    return [{ network, ...(definition && { definition }) }];
  });
  return {
    image: 'rollcall/monitor',
    env: { ROLLCALL_PORT: NO_PORT },
    hosts: { 'host.docker.internal': ['host-gateway'] },
    volumes: { [MONITOR_DIRECTORY]: `rollcall.monitor.${cluster}:${MONITOR_DIRECTORY}` },
    extras: {
      updateOrder: 'stop-first',
      ...(networks.length > 0 && { networks: [{ network: cluster }, ...networks] }),
    },
  };
}
