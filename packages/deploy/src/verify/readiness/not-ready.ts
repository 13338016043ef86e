import type { FoundContainer } from '../../model/container.ts';
import {
  type BalancerView,
  balancerView,
  type ReadStatus,
  type Statuses,
  workerState,
} from '../../state/node-status.ts';
import { abbreviate } from '../../support/message.ts';

/** A node that is not ready yet. */
export interface NotReady {
  readonly node: string;
  /** The reason, printed after the node's name. */
  readonly why: string;
  /** A balancer rejected all routes of the service, usually because other services hold them. */
  readonly isRejected: boolean;
  /** It reports no problem, but a balancer's check does not reach it. */
  readonly isUnreachable: boolean;
}

type Reason = Omit<NotReady, 'node'>;

/**
 * Returns the nodes that are not ready. A balancer is ready when it accepts clients, a worker when it reports
 * so, and any other node when every balancer sends it requests.
 *
 * @param balancers the statuses of all running balancers
 * @param own the nodes' own statuses
 * @param awaitingRoutes the services that need no route to be ready
 */
export function notReady(
  nodes: readonly Pick<FoundContainer, 'node' | 'service'>[],
  balancers: Statuses,
  own: Statuses,
  awaitingRoutes: readonly string[] = [],
): NotReady[] {
  return nodes.flatMap(({ node, service }) => {
    const status = own.get(node);
    const reasons =
      service === undefined
        ? whyBalancerNotReady(status)
        : whyNotServing(node, service, status, balancers, !awaitingRoutes.includes(service));
    if (reasons.length === 0) return [];
    return [
      {
        node,
        why: reasons.map(({ why }) => why).join('; '),
        isRejected: reasons.some(({ isRejected }) => isRejected),
        isUnreachable: reasons.some(({ isUnreachable }) => isUnreachable),
      },
    ];
  });
}

function whyBalancerNotReady(status: ReadStatus | undefined): Reason[] {
  if (status?.problem !== undefined) return [because(status.problem)];
  const view = balancerView(status);
  const isReady = status?.phase === 'running' && view && view.acceptsHeldPorts !== false;
  return isReady ? [] : [because('it is starting')];
}

function whyNotServing(
  node: string,
  service: string,
  own: ReadStatus | undefined,
  balancers: Statuses,
  needsRoute: boolean,
): Reason[] {
  if (!own) return [because('it has not reported its status yet')];
  if (own.phase !== 'running') return [because(`it is ${own.phase}`)];
  const worker = workerState(own);
  if (worker) return worker === 'ready' ? [] : [because(own.problem ?? 'its app is starting')];
  if (balancers.size === 0) return [because('no balancer is running')];
  return [...balancers].flatMap(([balancer, status]) => {
    const reason = whyNotAt(node, service, own, status, needsRoute);
    return reason ? [{ ...reason, why: `at ${balancer}: ${reason.why}` }] : [];
  });
}

function whyNotAt(
  node: string,
  service: string,
  own: ReadStatus,
  balancer: ReadStatus | undefined,
  needsRoute: boolean,
): Reason | undefined {
  const view = balancerView(balancer);
  if (!view) return because('that balancer is starting');
  const lacksRoutes =
    needsRoute && view.services.find((each) => each.service === service)?.routes.length === 0;
  const rejections = rejectedRoutes(service, view);
  if (lacksRoutes && rejections !== '') return { ...because(rejections), isRejected: true };
  // The server belongs to an earlier instance of the node.
  const server = view.servers.find((each) => each.node === node && each.boot === own.boot);
  if (server?.state === 'ready' && server.up && !lacksRoutes) return undefined;
  const rejected = view.refused.find(({ name }) => name === node);
  if (rejected) return because(`rejected: ${rejected.reason}`);
  const problem = own.problem ?? balancer?.problem;
  if (problem !== undefined) return because(problem);
  if (!server) return because('not discovered yet');
  if (server.state !== 'ready') return because('it is out of rotation');
  if (server.up) return because(`${service} has no route yet`);
  return { ...because("HAProxy's health check cannot reach it"), isUnreachable: true };
}

const because = (why: string): Reason => ({ why, isRejected: false, isUnreachable: false });

function rejectedRoutes(service: string, view: BalancerView): string {
  const rejected = view.refusedClaims.filter((each) => each.service === service);
  return abbreviate(rejected.map(({ route, reason }) => `the route ${route} ${reason}`));
}
