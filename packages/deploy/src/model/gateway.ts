/**
 * A gateway lets several apps share the web ports of a server. Each app has a link, through which the gateway reaches its
 * balancers. See docs/internals/sharing.md.
 */
import * as v from 'valibot';
import type { HostPort } from './container.ts';
import type { EngineContainer } from './engine-container.ts';

/** The label of balancer images that can run a gateway, and work behind one. Its value is a version number. */
const SUPPORT_LABEL = 'rollcall.gateway';
/** The label of a gateway and of its links. Its value is the `GatewaySite` as JSON. */
const SITE_LABEL = 'rollcall.gateway-site';
/** The label of a link. Its value is the app. */
const LINK_LABEL = 'rollcall.link';

export const GATEWAY_PROGRAM = '/opt/rollcall/bin/gateway';

/** The HTTP port that apps share. */
export interface GatewaySite extends HostPort {
  /** The app that had the port first. The port holders keep its name and its network, even after it is gone. */
  readonly owner: string;
}

/** The link of an app or, without an app, the gateway itself. */
export interface GatewayPart {
  readonly site: GatewaySite;
  readonly name: string;
  readonly app?: string;
}

export interface FoundGateway {
  readonly site: GatewaySite;
  /** The gateway's own containers. There are two during an upgrade. */
  readonly servers: readonly EngineContainer[];
  readonly links: readonly (EngineContainer & { readonly app: string })[];
}

const siteLabel = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ owner: v.string(), address: v.string(), port: v.number() }),
);

export function gatewayLabels({ site: { owner, address, port }, app }: GatewayPart): Record<string, string> {
  return { [SITE_LABEL]: JSON.stringify({ owner, address, port }), ...(app && { [LINK_LABEL]: app }) };
}

export function isGatewayPart(labels: EngineContainer['labels']): boolean {
  return SITE_LABEL in labels;
}

export function findGateways(all: readonly EngineContainer[]): FoundGateway[] {
  return [...new Set(all.flatMap(({ labels }) => labels[SITE_LABEL] ?? []))].flatMap((label) => {
    const site = v.safeParse(siteLabel, label);
    if (!site.success) return [];
    const parts = all.filter(({ labels }) => labels[SITE_LABEL] === label);
    const links = parts.flatMap((each) => {
      const app = each.labels[LINK_LABEL];
      return app === undefined ? [] : [{ ...each, app }];
    });
    return [{ site: site.output, servers: parts.filter(({ labels }) => !(LINK_LABEL in labels)), links }];
  });
}

interface AppOnEngine {
  readonly name: string;
  readonly all: readonly EngineContainer[];
}

/** The gateways that have a link to an app, or use its port holders. */
export function gatewaysOf({ name, all }: AppOnEngine): FoundGateway[] {
  return findGateways(all).filter(
    ({ site, links }) => site.owner === name || links.some(({ app }) => app === name),
  );
}

/** Whether a gateway uses the port holders of an app. */
export function lendsPorts({ name, all }: AppOnEngine): boolean {
  return findGateways(all).some(({ site }) => site.owner === name);
}

/** The volume with the table of host names. An app lends its ports to at most one gateway. */
export function gatewayVolume({ owner }: GatewaySite): string {
  return `rollcall.gateway.${owner}`;
}

/** 0 for an image from before gateways. */
export function gatewayVersion(labels: Readonly<Record<string, string>>): number {
  return Number(labels[SUPPORT_LABEL]) || 0;
}
