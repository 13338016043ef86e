/** `why ADDRESS`: where a request goes, and what happened to the last ones. */

import { type BalancerState, type BalancerView, counted } from '@rollcall/deploy';
import { INTERNAL_ROUTE } from '@rollcall/membership';
import { explainRequest, formatStep } from '@rollcall/service-settings';
import { table } from './text.ts';

/** Whether a text means an address rather than a node, whose name may have dots, too. */
export function isAddress(text: string): boolean {
  return /[/:]/.test(text);
}

/** Returns undefined for an invalid URL. The scheme defaults to http, and the host to localhost. */
export function urlOf(text: string): URL | undefined {
  const whole = /^[a-z]+:\/\//i.test(text) ? text : `http://${text.replace(/^\//, 'localhost/')}`;
  return URL.canParse(whole) ? new URL(whole) : undefined;
}

export interface AddressReport {
  readonly address: string;
  /** Null if no route matches. */
  readonly service: string | null;
  readonly route: string | null;
  /** What the service's settings do, in their order; the first one with a status responds to the request. */
  readonly settings: readonly string[];
  readonly nodes: readonly { readonly node: string; readonly state: string }[];
  readonly requests: BalancerState['requests'][number] | null;
}

export function reportOn(
  address: string,
  state: BalancerState,
  view: BalancerView | undefined,
): AddressReport {
  const url = urlOf(address) ?? new URL('http://localhost');
  const found = internalCall(url, state) ?? explainRequest(state.services, asSent(address, url));
  const hasCertificate = (view?.https?.hosts ?? []).some(({ host, certificate }) => {
    const isFor = host === url.hostname || host === url.hostname.replace(/^[^.]+/, '*');
    return isFor && certificate && !certificate.isLocal;
  });
  const secure =
    url.protocol === 'http:' && hasCertificate ? [`HTTP is redirected to https://${url.hostname}: 308`] : [];
  const servers = (view?.servers ?? []).filter((server) => server.service === found?.service);
  return {
    address: url.href,
    service: found?.service ?? null,
    route: found?.route ?? null,
    settings: [...secure, ...(found?.steps ?? []).map(formatStep)],
    nodes: servers.map(({ node, state: mode, up }) => ({
      node,
      state: mode === 'maint' ? 'out of rotation' : up ? 'up' : 'down',
    })),
    requests: state.requests.find((each) => each.service === found?.service) ?? null,
  };
}

/** The name of a service that is not public is only meaningful inside the cluster, where no guard applies. */
function internalCall({ hostname }: URL, { services }: BalancerState) {
  const named = services.find(
    ({ service, routes }) => service.toLowerCase() === hostname && routes.includes(INTERNAL_ROUTE),
  );
  return named && { service: named.service, route: INTERNAL_ROUTE, steps: [] };
}

/** URL parsing resolves `.` and `..`, but a balancer routes by the path as it was sent. */
function asSent(address: string, { protocol, host, hostname, pathname }: URL) {
  const typed = /^(?:[a-z]+:\/\/)?[^/?#]*(\/[!"$->@-~]*)(?:[?#]|$)/i.exec(address)?.[1];
  return { protocol, host, hostname, pathname: typed ?? pathname };
}

export function reportText({ address, service, route, settings, nodes, requests }: AddressReport): string {
  if (service === null) return `No route matches ${address}, so the balancer responds with 503.\n`;
  const lines = [
    `${address}`,
    `Service:   ${service} (route ${route})`,
    ...(settings.length > 0 ? [`Settings:  ${settings.join('\n           ')}`] : []),
    `Nodes:     ${nodes.map(({ node, state }) => `${node} (${state})`).join(', ') || 'none: 503'}`,
    `Last 5 min: ${requestsText(requests)}`,
  ];
  const failures = (requests?.failures ?? []).slice(0, 5);
  const rows = failures.map(({ at, method, path, status, node, ms }) => {
    return [at, `${method} ${path}`, String(status), `${ms} ms`, node === '' ? 'no node' : node];
  });
  const failed =
    rows.length > 0 ? `\n${table(['FAILED AT', 'REQUEST', 'STATUS', 'DURATION', 'NODE'], rows)}` : '';
  return `${lines.join('\n')}\n${failed}`;
}

function requestsText(requests: AddressReport['requests']): string {
  const counts = Object.entries(requests?.counts ?? {});
  if (!requests || counts.length === 0) return 'no requests';
  const total = counts.reduce((sum, [, count]) => sum + count, 0);
  const parts = counts.slice(0, 6).map(([kind, count]) => `${count} ${kind}`);
  const median = requests.medianMs === undefined ? '' : `; median ${requests.medianMs} ms`;
  return `${counted(total, 'request')}: ${parts.join(', ')}${median}`;
}
