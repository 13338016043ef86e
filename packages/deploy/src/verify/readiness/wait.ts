import { displayName, type FoundContainer, isLive } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';
import { ExitWatch, findFault } from '../../state/exits.ts';
import {
  isDrained,
  readBalancers,
  readStatuses,
  type Statuses,
  workerState,
} from '../../state/node-status.ts';
import { poll } from '../../support/async.ts';
import type { ResponseWatch } from '../responses/watch.ts';
import { asFileKeys } from './advice.ts';
import { CheckPace } from './check-pace.ts';
import type { HealthWatch } from './health-watch.ts';
import { logExcerpt } from './log-excerpt.ts';
import { type NotReady, notReady } from './not-ready.ts';
import type { ReadyTimes } from './ready-times.ts';
import { RecentSnapshot } from './recent-snapshot.ts';
import { RunningWatch } from './running.ts';
import { readyTimeoutFor, WaitTimeouts } from './timeouts.ts';
import { WatchClock } from './watch-clock.ts';

/** Connecting to a node takes an exec, and over SSH also a session. */
const CONNECT_AHEAD_MS = 1_500;

/** The checks that new nodes must pass without interruption before they replace old ones. */
export interface Verification extends Watches {
  /** How long all nodes must be ready during this wait. */
  readonly forMs: number;
  /** The nodes that must also have been ready for the whole watch time, which includes earlier waits. */
  readonly completing?: readonly string[];
  readonly times: ReadyTimes;
  /** Earlier new nodes, which have to stay ready as well. */
  readonly others: readonly string[];
  /** The old nodes whose status is needed right after this wait, which connects to them shortly before it ends. */
  readonly retiring?: readonly FoundContainer[];
  readonly health: HealthWatch;
  /** The caller continues to wait, and ends the progress line itself. */
  readonly keepsProgress?: boolean;
  /** Undefined when responses are not judged. */
  readonly responses: ResponseWatch | undefined;
}

/** These detect containers and s6 services that exit after the first check. */
interface Watches {
  readonly running: RunningWatch;
  readonly exits: ExitWatch;
}

export function createWatches(context: Pick<DeployContext, 'engine' | 'clock'>): Watches {
  return { running: new RunningWatch(context), exits: new ExitWatch(context.engine) };
}

/**
 * Waits until the nodes are ready, as defined by `notReady`.
 *
 * @throws CliError `NODE_DOWN` if a node stops or its processes keep exiting; `NOT_READY` on timeout, or if it is
 *   unreachable; `ROUTE_REFUSED` if a balancer rejects all routes of its service; `BAD_RESPONSES` if new nodes fail
 *   requests that the old ones serve
 */
export async function untilReady(
  nodes: readonly string[],
  context: DeployContext,
  verification?: Verification,
): Promise<void> {
  const { engine, progress, watchMs, clock } = context;
  const { forMs = 0, others = [], completing = [], retiring = [] } = verification ?? {};
  const { running, exits } = verification ?? createWatches(context);
  const all = [...others, ...nodes];
  let limits: WaitTimeouts | undefined;
  const watched = new WatchClock(clock.now);
  const pace = new CheckPace();
  const served = new Set(others);
  let endsAt: number | undefined;
  const everyMs = (checkMs: number) =>
    pace.pauseMs(checkMs, endsAt && !verification?.responses?.isUndecided ? endsAt - clock.now() : undefined);
  const snapshot = new RecentSnapshot(context);
  const inspect = async (cluster: Cluster) => {
    const awaited = await running.require(all, cluster.containers);
    return { cluster, awaited, ...(await check(awaited, cluster.containers, context)) };
  };
  await poll(context, { everyMs }, async () => {
    const inspected = await snapshot.check(
      inspect,
      ({ missing, balancers }) =>
        missing.some(({ node }) => served.has(node)) || [...balancers.values()].includes(undefined),
    );
    const { cluster, awaited, missing: outOfRotation, own } = inspected;
    const titles = new Map(awaited.map((each) => [each.node, displayName(each)]));
    const inRotation = awaited.filter(({ node }) => !outOfRotation.some((each) => each.node === node));
    const missing = [...outOfRotation, ...((await verification?.health.check(inRotation)) ?? [])];
    const ended = await Promise.all(awaited.map((each) => exits.check(each, own.get(each.node))));
    for (const [index, container] of awaited.entries()) {
      const { node, role } = container;
      const isExcused = !served.has(node) && context.turn?.isEarly();
      if (isExcused) exits.ignorePast(container);
      const fault = findFault(
        own.get(node),
        isExcused ? [] : (ended[index] ?? []),
        verification !== undefined && served.has(node),
      );
      if (fault) {
        const advice = [...fault.advice, ...(await logExcerpt(container, engine))];
        throw new CliError(fault.code, `${displayName(container)} ${fault.what}`, { advice });
      }
      if (served.has(node) || missing.some((each) => each.node === node)) continue;
      served.add(node);
      exits.ignorePast(container);
      const isWorker = workerState(own.get(node)) !== undefined;
      const how = role === 'balancer' || isWorker ? 'ready' : 'in rotation';
      progress.done(displayName(container), how);
    }
    if (nodes.length > 0) context.turn?.report(nodes.some((node) => !served.has(node)));
    const times = verification?.times.record(all, missing);
    const workers = nodes.filter((node) => workerState(own.get(node)) !== undefined);
    const leftMs = Math.max(
      forMs - watched.ms(nodes, workers, missing),
      ...completing.map((node) => watchMs - (times?.get(node) ?? 0)),
    );
    endsAt = missing.length === 0 && leftMs > 0 ? clock.now() + leftMs : undefined;
    await verification?.responses?.check(inRotation, cluster);
    if (endsAt && leftMs < CONNECT_AHEAD_MS) await readStatuses(engine, retiring).catch(() => undefined);
    const hasServed = missing.length === 0 && leftMs <= 0;
    if (hasServed && !verification?.responses?.isUndecided) return true;
    const lost = verification ? missing.filter(({ node }) => served.has(node)) : [];
    if (missing.length > 0)
      limits ??= new WaitTimeouts(
        await readyTimeoutFor(awaited, context),
        completing.length > 0 ? watchMs : forMs,
        clock.now,
      );
    const exceeded = limits?.exceeded(
      missing,
      lost,
      awaited.find(({ node }) => node === missing[0]?.node)?.spec?.env,
    );
    if (exceeded) {
      const { code, message, nodes: late, advice } = exceeded;
      const first = awaited.find(({ node }) => node === late[0]?.node);
      const log = first && code === 'NOT_READY' ? await logExcerpt(first, engine) : [];
      const reasons = late.map(({ node, why }) => `${titles.get(node)}: ${why}`);
      const remedies = first?.spec?.isFromFile
        ? advice.map((line) => (typeof line === 'string' ? asFileKeys(line) : line))
        : advice;
      throw new CliError(code, message, { advice: [...reasons, ...log, ...remedies] });
    }
    const lines = progressLines(awaited, missing, watchMs);
    progress.waiting(lines.join(', '), lines.join('\n'), awaited[0]?.service);
    return false;
  });
  if (!verification?.keepsProgress) progress.end();
}

/** Selects the containers that are ready now. */
export async function readyNow(
  containers: readonly FoundContainer[],
  context: DeployContext,
): Promise<FoundContainer[]> {
  const live = containers.filter(isLive);
  const { missing } = await check(live, (await context.read()).containers, context);
  return live.filter(({ node }) => !missing.some((each) => each.node === node));
}

/**
 * Waits for the balancers and for the nodes of the services. It skips drained nodes, and sidecars, whose apps belong to
 * the user.
 *
 * @param except nodes that are known to be ready
 */
export async function untilAllReady(
  services: readonly string[],
  except: readonly string[],
  context: DeployContext,
): Promise<void> {
  const { containers } = await context.read();
  const others = containers.filter(
    (each) =>
      isLive(each) &&
      !except.includes(each.node) &&
      each.spec?.app === undefined &&
      (each.service === undefined || services.includes(each.service)),
  );
  const statuses = await readStatuses(context.engine, others);
  const nodes = others.map(({ node }) => node).filter((node) => !isDrained(statuses.get(node)));
  await untilReady(nodes, context);
}

async function check(
  awaited: readonly FoundContainer[],
  containers: readonly FoundContainer[],
  { engine, awaitingRoutes }: DeployContext,
): Promise<{ missing: NotReady[]; own: Statuses; balancers: Statuses }> {
  const [own, balancers] = await Promise.all([
    readStatuses(engine, awaited),
    readBalancers(engine, containers),
  ]);
  return { missing: notReady(awaited, balancers, own, awaitingRoutes), own, balancers };
}

/** One for each service that is not ready. They leave out the advice that follows a reason's first sentence. */
function progressLines(
  awaited: readonly FoundContainer[],
  missing: readonly NotReady[],
  watchMs: number,
): string[] {
  if (missing.length === 0)
    return [`${awaited.map(displayName).join(', ')} to stay healthy for ${watchMs / 1000} s`];
  const reasons = new Map(missing.map(({ node, why }) => [node, why.replace(/\s+/g, ' ').split('. ')[0]]));
  const late = awaited.filter(({ node }) => reasons.has(node));
  return [...new Set(late.map(({ service }) => service))].map((service) =>
    late
      .filter((each) => each.service === service)
      .map((each) => `${displayName(each)} (${reasons.get(each.node)})`)
      .join(', '),
  );
}

/** The names of the app nodes that are ready now, which must also be ready with a new balancer. */
export async function servingNodes(context: DeployContext): Promise<string[]> {
  const nodes = (await context.read()).containers.filter(({ role }) => role === 'backend');
  return (await readyNow(nodes, context)).map(({ node }) => node);
}
