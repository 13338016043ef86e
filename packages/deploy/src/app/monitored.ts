/** Keeps the monitor and the history informed while a command changes its app. Nothing here makes the command fail. */

import { randomUUID } from 'node:crypto';
import { type MonitorRequest, parseConfig, type post, type Webhook, webhookOf } from '@rollcall/monitor';
import { newBlindSpots } from '../features/monitor/blind-spots.ts';
import { askMonitor, deployedConfig, findMonitor } from '../features/monitor/client.ts';
import { readExpected, withLost } from '../features/monitor/expected.ts';
import { isMonitor, MONITOR_SECRET } from '../features/monitor/spec.ts';
import { unaffectedIds } from '../features/monitor/unaffected.ts';
import { recordChange } from '../features/stats/history.ts';
import { CliError } from '../model/errors.ts';
import type { DesiredApp } from '../plan/desired.ts';
import type { DriverContext } from '../plan/driver.ts';
import type { CheckedPlan } from '../plan/planning.ts';
import { pendingRelease } from '../state/pending.ts';
import { History } from '../state/releases/history.ts';
import { msg, suggest } from '../support/message.ts';
import { type Announcement, announcementOf, type CommandEvent, eventOf } from './announcement.ts';
import { execute } from './execute.ts';

/** If the command is killed, alerts resume after this time. */
const QUIET_SECONDS = 90;
const RENEWAL_MS = 30_000;

interface MonitoredContext extends DriverContext {
  /** Posts from this machine, when no monitor can. */
  readonly post: typeof post;
}

interface Outcome {
  readonly desired: DesiredApp;
  readonly announcement: Announcement | undefined;
  /** Undefined after a success. */
  readonly error: unknown;
}

/**
 * Executes a plan. Its restarts cause no alerts, and afterwards the monitor expects what it has left.
 *
 * @param announcement `none` for a plan that does not affect the app
 */
export async function executeMonitored(
  plan: CheckedPlan,
  outer: MonitoredContext,
  announcement: Announcement | 'none' | undefined = announcementOf(plan),
): Promise<void> {
  const { desired } = plan;
  const hasMonitor = findMonitor(outer) || desired.workloads?.some(isMonitor);
  if (announcement === 'none' || (!hasMonitor && plan.changes.length === 0))
    return await execute(plan, outer);
  const context = { ...outer, succeededBackups: {} };
  const ended = new AbortController();
  const quiet = {
    quietSeconds: QUIET_SECONDS,
    unaffected: hasMonitor ? await unaffectedIds(plan, outer).catch(() => []) : [],
  };
  await askMonitor(quiet, context, context.clock);
  const renewing = hasMonitor && renewQuiet(quiet, context, ended.signal);
  const end = async (error?: unknown) => {
    if (ended.signal.aborted) return;
    ended.abort();
    await renewing;
    // The command that has taken over the lock speaks for the app.
    if (!(context.signal.reason instanceof CliError))
      await conclude({ desired, announcement, error }, context);
  };
  // The wait for a worker's last job may take hours, and is no longer part of the change.
  const unlock: DriverContext['unlock'] = async (options) => {
    if (options?.isFinal) await end();
    await context.unlock(options);
  };
  try {
    await execute(plan, { ...context, unlock });
  } catch (error) {
    await end(error);
    throw error;
  }
  await end();
}

async function renewQuiet(quiet: MonitorRequest, context: DriverContext, ended: AbortSignal): Promise<void> {
  const { clock, read } = context;
  for (;;) {
    await clock.sleep(RENEWAL_MS, ended).catch(() => undefined);
    if (ended.aborted) return;
    // The command may have replaced the monitor.
    await askMonitor(quiet, await read().catch(() => context), clock);
  }
}

async function conclude(outcome: Outcome, context: MonitoredContext): Promise<void> {
  const { desired, announcement, error } = outcome;
  if (error === undefined && desired.teardown && desired.teardown.service === undefined) return;
  const { clock, progress, succeededBackups: backups } = context;
  const {
    cluster = context,
    release,
    expected,
    webhook,
  } = (await readResult(outcome, context).catch(() => undefined)) ?? {};
  const event = announcement && { ...eventOf(announcement, error, release), id: randomUUID() };
  const marked = event && {
    kind: event.kind,
    text: event.text,
    ...(event.status === 'succeeded' && event.kind !== 'restore' && { release: release?.number }),
  };
  const record = async () =>
    recordChange(cluster, await context.driver.hosts?.primary(), release?.number, marked);
  await record().catch(() => undefined);
  const status =
    expected && (await askMonitor({ quietSeconds: 0, expected, backups, event }, cluster, clock));
  if (!status && findMonitor(cluster))
    progress.warn(
      msg`the monitor did not respond, so its alerts may be wrong or missing. Run ${suggest('deploy')}.`,
    );
  if (!event) return;
  if (expected) for (const text of newBlindSpots(context, cluster, expected)) progress.note(text);
  for (const { kind, text } of status?.problems ?? [])
    if (['webhook', 'heartbeat'].includes(kind)) progress.warn(text);
  // A deploy may fail before it has given the webhook to a monitor.
  const fallback = !(status && webhook) && (desiredWebhook(desired) ?? webhook);
  if (fallback) await postDirectly(fallback, event, context);
}

async function readResult({ desired, error }: Outcome, { driver, clock }: DriverContext) {
  const cluster = await driver.read();
  const isWholeApp = desired.whole === 'deploy' && error === undefined;
  const [{ current }, config, before] = await Promise.all([
    History.read(cluster),
    deployedConfig(cluster),
    isWholeApp ? undefined : askMonitor({}, cluster, clock),
  ]);
  const found = findMonitor(cluster) && (await readExpected(cluster, current, driver.hosts));
  return {
    cluster,
    webhook: config && webhookOf(config),
    expected: found && withLost(found, before?.expected ?? found, desired, cluster),
    release: pendingRelease(cluster) === undefined ? current : undefined,
  };
}

function desiredWebhook({ workloads, secrets }: DesiredApp): Webhook | undefined {
  const config = secrets?.get(workloads?.find(isMonitor)?.spec.secrets?.[MONITOR_SECRET] ?? '');
  return config && webhookOf(parseConfig(String(config)));
}

async function postDirectly(
  webhook: Webhook,
  event: CommandEvent & { readonly id: string },
  { name, progress, post }: MonitoredContext,
): Promise<void> {
  const delivery = await post(webhook, {
    ...event,
    app: name,
    time: new Date().toISOString(),
  });
  if (delivery.outcome !== 'delivered')
    progress.warn(`could not post to the webhook from this machine: ${delivery.reason}.`);
}
