/** Requests an app's routes as a visitor would: through its balancer, and following redirects. */

import { INTERNAL_ROUTE } from '@rollcall/membership';
import { parseSettings } from '@rollcall/service-settings';
import type { FoundContainer } from '../../model/container.ts';
import { isPlaceholder, liveBalancers } from '../../model/container.ts';
import { CLUSTER_LABEL, specInLabels } from '../../model/labels.ts';
import { publicHttpPort } from '../../model/service-names.ts';
import { routesVariable } from '../../model/service-variables.ts';
import type { Cluster } from '../../state/cluster.ts';
import { serviceContainers } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import type { ProbeTarget } from '../../verify/responses/probe.ts';
import { sendRequest } from '../../verify/responses/probe.ts';
import { probedUrls } from '../../verify/responses/probe-plan.ts';

/** For each service, which may have thousands. */
const ROUTES_MAX = 20;
const REDIRECTS_MAX = 5;
/** An app may have only a few workers. */
const AT_ONCE = 3;

export interface Entrance {
  readonly service: string;
  readonly url: URL;
  /** The balancer itself redirects to another host, so that is expected to be one of its own. */
  readonly redirectsHost?: boolean;
  /** A plain container that clients reach at its own port. */
  readonly direct?: ProbeTarget;
}

export interface Visit extends Entrance {
  /** `rejected` may be intended, such as a 404 or a redirect loop that a cookie would break. */
  readonly outcome: 'served' | 'rejected' | 'failed';
  /** Such as `GET http://example.com/ -> http://www.example.com/: 404`. */
  readonly text: string;
}

export function entrancesOf(cluster: Cluster): Entrance[] {
  const entrances = serviceContainers(cluster).flatMap((container): Entrance[] => {
    const { role, spec, networks, service = '' } = container;
    if (!spec || spec.isBuiltIn || isPlaceholder(container) || spec.routes?.includes(INTERNAL_ROUTE))
      return [];
    if (role === 'backend') {
      const env = { ...spec.env, ...(spec.routes && { [routesVariable.name]: spec.routes.join() }) };
      const redirectsHost = parseSettings(spec.env['ROLLCALL_SET'] ?? '').values.has('redirect-host');
      return probedUrls(env, ROUTES_MAX).map((url) => ({ service, url, redirectsHost }));
    }
    const url = `http://${service}/`;
    const isWeb =
      networks.includes(cluster.name) && spec.extras?.ports?.some(({ target }) => target === '80/tcp');
    return isWeb && URL.canParse(url)
      ? [{ service, url: new URL(url), direct: { address: service, port: 80, env: {} } }]
      : [];
  });
  return [...new Map(entrances.map((each) => [each.url.href, each])).values()];
}

/** Omits those about which a request shows nothing. */
export async function visitAll(entrances: readonly Entrance[], cluster: Cluster): Promise<Visit[]> {
  const balancer = liveBalancers(cluster.containers).find(({ state }) => state === 'running');
  const hosts = new Set(entrancesOf(cluster).map(({ url }) => url.hostname));
  const visits: Visit[] = [];
  for (let at = 0; balancer && at < entrances.length; at += AT_ONCE)
    visits.push(
      ...(
        await all(entrances.slice(at, at + AT_ONCE), (each) => visit(each, hosts, balancer, cluster))
      ).flat(),
    );
  return visits;
}

/** @param hosts those that have a route, with `localhost` for any host */
async function visit(
  entrance: Entrance,
  hosts: ReadonlySet<string>,
  balancer: FoundContainer,
  cluster: Cluster,
): Promise<Visit[]> {
  const { url: first, direct } = entrance;
  let url = first;
  const result = (outcome: Visit['outcome'], what: string | number) => [
    // A query may hold a token.
    {
      ...entrance,
      outcome,
      text: `GET ${first}${url === first ? '' : ` -> ${url.origin}${url.pathname}`}: ${what}`,
    },
  ];
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const isHttps = url.protocol === 'https:';
    const own = {
      address: '127.0.0.1',
      port: isHttps ? 443 : publicHttpPort(balancer.spec?.env ?? {}),
      env: isHttps ? { ROLLCALL_APP_PROTOCOL: 'https' } : {},
    };
    const response = await sendRequest(cluster.engine, balancer, direct ?? own, url);
    if (!response) return [];
    // A route for any host takes the request, but provides no certificate.
    const isUnserved =
      'error' in response
        ? isHttps || !hosts.has('localhost')
        : response.status >= 404 && !hosts.has('localhost');
    if (isUnserved && !hosts.has(url.hostname))
      return result(entrance.redirectsHost ? 'failed' : 'rejected', 'no route has that host');
    // A balancer closes a connection that lacks the PROXY protocol, or for which it has no certificate yet.
    if ('error' in response)
      return direct || ['timeout', 'truncated'].includes(response.error)
        ? result('failed', `no response (${response.error})`)
        : [];
    const { status, next } = response;
    if (status >= 500) return result('failed', status);
    if (!next || direct || !isOwnSite(next, first, balancer, cluster))
      return result([400, 404].includes(status) ? 'rejected' : 'served', status);
    url = next;
  }
  return result('rejected', 'too many redirects');
}

/** A proxy in front may terminate TLS, and another app on the server may have the name with or without `www`. */
function isOwnSite(
  next: URL,
  first: URL,
  balancer: FoundContainer,
  { name, all: containers }: Cluster,
): boolean {
  const bare = ({ hostname }: URL) => hostname.replace(/^www\./, '');
  if (bare(next) !== bare(first) || (next.protocol !== 'http:' && !balancer.spec?.published?.https))
    return false;
  const others = containers.flatMap(
    ({ labels }) => (labels[CLUSTER_LABEL] !== name && specInLabels(labels)?.routes) || [],
  );
  return next.hostname === first.hostname || !others.some((route) => route.split('/')[0] === next.hostname);
}
