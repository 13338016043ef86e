/** A deploy or a rollback reports what it has observed of the app, whether it succeeds or fails. */

import type { Change } from '../../execute/change.ts';
import { serviceChanges } from '../../execute/change.ts';
import type { StepContext } from '../../execute/step-context.ts';
import { call } from '../../execute/steps.ts';
import { isLive, isPlaceholder } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import type { DesiredApp, Failure } from '../../plan/desired.ts';
import type { CheckedPlan } from '../../plan/planning.ts';
import { ROLLED_BACK } from '../../plan/replacement.ts';
import type { Cluster } from '../../state/cluster.ts';
import { containersOf, serviceContainers } from '../../state/workload.ts';
import type { Waiting } from '../../support/async.ts';
import { all, poll } from '../../support/async.ts';
import type { Text } from '../../support/message.ts';
import { abbreviate, counted, msg, suggest } from '../../support/message.ts';
import { readyNow } from '../../verify/readiness/wait.ts';
import { runningBackups } from '../backups/deployed.ts';
import { RUNS_RELEASE } from '../releases/transaction.ts';
import type { Entrance, Visit } from './routes.ts';
import { entrancesOf, visitAll } from './routes.ts';

/** A proxy may still be reloading, and an app reconnecting to its new database. */
const SETTLE = { everyMs: 1_000, timeoutMs: 10_000 };

/** The failure of a change, with the state in which it has left the app. */
export class FailedChange extends CliError {
  /** The services that do not work now. */
  readonly down: readonly string[];
  readonly hasMigrated: boolean;

  constructor(cause: CliError, advice: readonly Text[], down: readonly string[], hasMigrated: boolean) {
    super(cause.code, cause.message, { advice, cause });
    this.down = down;
    this.hasMigrated = hasMigrated;
  }
}

/** Requests the routes before and after a plan. A route that it breaks rolls back the deploy of an app file. */
export function withObservedOutcome(plan: CheckedPlan, cluster: Cluster): CheckedPlan {
  const { desired, changes } = plan;
  const { record, whole } = desired;
  if (!record || changes.length === 0 || serviceContainers(cluster).length === 0) return plan;
  let before: { visits: readonly Visit[]; context: StepContext } | undefined;
  const first = call('request routes', async (context) => {
    before = { visits: await visitAll(entrancesOf(context), context), context };
  });
  const last = {
    operations: [call('compare routes', (context) => requireRoutes(before?.visits ?? [], whole, context))],
  };
  const steps =
    whole === 'deploy'
      ? plan.steps.flatMap((step) => (step.release === 'commit' ? [last, step] : [step]))
      : [...plan.steps, last];
  const recover = async (failure: Failure) => {
    const error = (await record.recover?.(failure)) ?? failure.error;
    return before ? await withState(error, changes, before.visits, before.context) : error;
  };
  return {
    ...plan,
    steps: [{ operations: [first] }, ...steps],
    desired: { ...desired, record: { ...record, recover } },
  };
}

const hasWorked = ({ url }: Entrance, before: readonly Visit[]) =>
  before.some((each) => each.url.href === url.href && each.outcome !== 'failed');

/** Repeats the requests that have begun to fail, until they work or the time is up. */
async function settledVisits(
  entrances: readonly Entrance[],
  before: readonly Visit[],
  cluster: Cluster,
  waiting: Waiting,
): Promise<Visit[]> {
  const settled: Visit[] = [];
  let failing: Visit[] | undefined;
  await poll(waiting, SETTLE, async () => {
    const visits = await visitAll(failing ?? entrances, cluster);
    failing = visits.filter((each) => each.outcome === 'failed' && hasWorked(each, before));
    settled.push(...visits.filter((each) => !failing?.includes(each)));
    return failing.length === 0;
  });
  return [...settled, ...(failing ?? [])];
}

/** @throws CliError `BAD_RESPONSES` */
async function requireRoutes(
  before: readonly Visit[],
  whole: DesiredApp['whole'],
  context: StepContext,
): Promise<void> {
  if (before.length === 0) return;
  const cluster = await context.read();
  const visits = await settledVisits(
    entrancesOf(cluster).filter((each) => hasWorked(each, before)),
    before,
    cluster,
    context,
  );
  const worse = visits.filter(
    ({ url, outcome }) =>
      outcome !== 'served' && !before.some((each) => each.url.href === url.href && each.outcome === outcome),
  );
  // With `--watch 0`, responses fail no deploy.
  const broken = worse.filter(({ outcome }) => outcome === 'failed' && context.watchMs > 0);
  for (const { text } of worse.filter((each) => !broken.includes(each)))
    context.progress.warn(`a route that worked before no longer does: ${text}.`);
  if (broken.length === 0) return;
  const error = new CliError('BAD_RESPONSES', `${counted(broken.length, 'route')} stopped working`, {
    advice: [
      ...broken.map(({ text }) => `  ${text}`),
      whole === 'deploy'
        ? 'If you intend this, add --watch 0.'
        : msg`The change was not reverted. See ${suggest('releases')} and ${suggest('rollback')}.`,
    ],
  });
  throw new FailedChange(
    error,
    error.adviceText,
    broken.map(({ service }) => service),
    false,
  );
}

async function withState(
  error: CliError,
  changes: readonly Change[],
  before: readonly Visit[],
  context: StepContext,
): Promise<CliError> {
  const { migrations, snapshots } = context.journal;
  const faults = await findFaults(changes, before, context).catch((second: unknown) => {
    if (!(second instanceof CliError)) throw second;
    return [{ service: context.name, text: `its state is unknown, because ${second.message}` }];
  });
  const down = [...new Set(faults.map(({ service }) => service))];
  const release = error.advice.map((line) => RUNS_RELEASE.exec(line)?.[1]).find(Boolean);
  const isInDoubt = down.length + migrations.size > 0;
  const restores = [...snapshots].map(
    ([service, id]) =>
      msg`To return ${service} to its data from before this deploy, run ${suggest(`restore ${service} --snapshot ${id.slice(0, 8)}`)}.`,
  );
  const data = [
    ...[...migrations].map(([what, hasSucceeded]) =>
      hasSucceeded
        ? `A migration ran, and was not reverted: ${what}. Pages that need the earlier data may fail.`
        : `Whatever ${what} changed before it failed was not reverted.`,
    ),
    ...(isInDoubt ? restores : []),
    ...(migrations.size > 0 && snapshots.size === 0 && runningBackups(context).length > 0
      ? [msg`No backup was taken before it. ${suggest('backups')} lists the earlier snapshots.`]
      : []),
  ];
  const state =
    down.length > 0
      ? [
          `The app ${release ? `has the containers of ${release}, but ` : ''}is not serving correctly: ${abbreviate(faults.map(({ text }) => text))}.`,
        ]
      : release
        ? [`The app runs ${release}.`]
        : [];
  const earlier = error.adviceText
    .filter((line) => line !== `The app runs ${release}.`)
    .map((line) => (isInDoubt && line === ROLLED_BACK ? 'The new nodes were removed.' : line));
  return new FailedChange(error, [...earlier, ...data, ...state], down, migrations.size > 0);
}

/** The routes that fail, and the changed services that have no container that works. */
async function findFaults(
  changes: readonly Change[],
  before: readonly Visit[],
  context: StepContext,
): Promise<Pick<Visit, 'service' | 'text'>[]> {
  const cluster = await context.read();
  const existed = ({ service }: { readonly service: string }) =>
    serviceContainers(context).some((each) => each.service === service);
  const visits = await settledVisits(entrancesOf(cluster).filter(existed), before, cluster, context);
  const failing = visits.filter(({ outcome }) => outcome === 'failed');
  const others = serviceChanges(changes).filter(
    (change) => existed(change) && !visits.some(({ service }) => service === change.service),
  );
  const stopped = await all(others, async (change) => {
    const own = containersOf(change, serviceContainers(cluster)).filter(
      (each) => !isPlaceholder(each) && !each.spec?.isJob && !(each.finishing && each.state === 'exited'),
    );
    const working = change.role === 'plain' ? own.filter(isLive) : await readyNow(own, context);
    return own.length > 0 && working.length === 0
      ? [{ service: change.service, text: `${change.service} is down` }]
      : [];
  });
  return [...failing, ...stopped.flat()];
}
