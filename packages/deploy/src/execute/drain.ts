import type { BackendStatus } from '@rollcall/backend';
import * as v from 'valibot';
import { displayName, type FoundContainer, stopSeconds } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import type { DeployContext } from '../state/context.ts';
import { type ReadStatus, readStatus, workerState } from '../state/node-status.ts';
import { poll, type Waiting } from '../support/async.ts';
import { msg, suggest } from '../support/message.ts';

const POLL_MS = 100;
/** This is added to the node's own drain timeout, because the signal may arrive late on a busy host. */
const GRACE_MS = 30_000;

/** The state of a drain at one balancer. */
type BalancerDrain = NonNullable<BackendStatus['drain']>['balancers'][number];

export type DrainResult =
  | { readonly kind: 'worker'; readonly hasExited: boolean }
  | {
      readonly kind: 'server';
      readonly balancers: readonly BalancerDrain[];
      /** The highest number of requests in flight at each balancer. */
      readonly peaks: ReadonlyMap<string, number>;
    };

const exitedWorker = v.object({ hasEnded: v.literal(true) });
const drainStatus = v.object({
  drain: v.object({
    balancers: v.array(
      v.object({ node: v.string(), applied: v.boolean(), inFlight: v.exactOptional(v.number()) }),
    ),
  }),
});

const drainTimeoutMs = ({ spec }: FoundContainer) => stopSeconds(spec?.env ?? {}) * 1000;

/** Waits for the end of a drain. A node without a status has exited. @returns false on timeout */
export async function untilIdle(
  container: FoundContainer,
  context: Waiting & Pick<DeployContext, 'engine'>,
  timeoutMs = drainTimeoutMs(container),
  isOver = (status: ReadStatus | undefined): boolean => !status || status.phase === 'drained',
): Promise<boolean> {
  const check = async () => isOver(await readStatus(context.engine, container));
  return (await poll(context, { everyMs: POLL_MS, timeoutMs }, check)) === true;
}

/** Like `untilIdle`, and reports the requests in flight. @throws CliError `NOT_DRAINED` */
export async function untilDrained(container: FoundContainer, context: DeployContext): Promise<DrainResult> {
  const node = displayName(container);
  const timeoutMs = drainTimeoutMs(container) + GRACE_MS;
  let peaks: ReadonlyMap<string, number> = new Map();
  let last: ReadStatus | undefined;
  const isDrained = await untilIdle(container, context, timeoutMs, (status) => {
    last = status;
    const balancers = balancerDrains(status);
    peaks = updatePeaks(peaks, balancers);
    if (status?.phase === 'drained') return true;
    const inFlight = balancers.map((each) => `${each.node}: ${each.inFlight ?? '?'} in flight`);
    context.progress.waiting([`${node} to drain`, ...inFlight].join(', '));
    return false;
  });
  if (isDrained) {
    context.progress.end();
    return workerState(last)
      ? { kind: 'worker', hasExited: v.is(exitedWorker, last?.roleStatus) }
      : { kind: 'server', balancers: balancerDrains(last), peaks };
  }
  throw new CliError('NOT_DRAINED', `${node} did not drain within ${timeoutMs / 1000} s`, {
    advice: msg`See ${suggest(`logs ${node}`)}.`,
  });
}

function balancerDrains(status: ReadStatus | undefined): readonly BalancerDrain[] {
  const parsed = v.safeParse(drainStatus, status?.roleStatus);
  return parsed.success ? parsed.output.drain.balancers : [];
}

export function updatePeaks(
  before: ReadonlyMap<string, number>,
  drains: readonly BalancerDrain[],
): Map<string, number> {
  const peaks = new Map(before);
  for (const { node, inFlight = 0 } of drains) peaks.set(node, Math.max(peaks.get(node) ?? 0, inFlight));
  return peaks;
}
