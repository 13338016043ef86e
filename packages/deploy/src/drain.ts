import type { BackendStatus } from '@rollcall/backend';
import * as v from 'valibot';
import { type ReadStatus, readStatus, workerState } from './cluster/node-status.ts';
import type { DeployContext } from './context.ts';
import type { Engine } from './engine/engine.ts';
import { poll } from './model/async.ts';
import { displayName, type FoundContainer, stopSeconds } from './model/container.ts';
import { CliError } from './model/errors.ts';
import { msg, suggest } from './model/message.ts';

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

/** @throws CliError `NOT_DRAINED` */
export async function untilDrained(
  engine: Engine,
  container: FoundContainer,
  { progress, signal, clock }: Pick<DeployContext, 'progress' | 'signal' | 'clock'>,
): Promise<DrainResult> {
  const node = displayName(container);
  const timeoutMs = stopSeconds(container.spec?.env ?? {}) * 1000 + GRACE_MS;
  let peaks: ReadonlyMap<string, number> = new Map();
  const result = await poll<DrainResult>({ clock, signal }, { everyMs: POLL_MS, timeoutMs }, async () => {
    const status = await readStatus(engine, container);
    const balancers = balancerDrains(status);
    peaks = updatePeaks(peaks, balancers);
    if (status?.phase === 'drained') {
      progress.end();
      return workerState(status)
        ? { kind: 'worker', hasExited: v.is(exitedWorker, status.roleStatus) }
        : { kind: 'server', balancers, peaks };
    }
    const inFlight = balancers.map((each) => `${each.node}: ${each.inFlight ?? '?'} in flight`);
    progress.waiting([`${node} to drain`, ...inFlight].join(', '));
    return false;
  });
  if (result) return result;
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
