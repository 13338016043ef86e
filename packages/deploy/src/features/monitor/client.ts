/** Requests to an app's monitor. Without one, nothing here calls the engine. */
import {
  MONITOR_CONFIG_FILE,
  MONITOR_PROGRAM,
  type MonitorConfig,
  type MonitorRequest,
  type MonitorStatus,
  monitorResponse,
  parseConfig,
} from '@rollcall/monitor';
import * as v from 'valibot';
import type { FoundContainer } from '../../model/container.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';
import { type Clock, within } from '../../support/async.ts';
import { isMonitor } from './spec.ts';

/** A response may wait for the webhook. */
const TIMEOUT_MS = 20_000;

/** An unfinished replacement leaves two, of which at most one runs. */
export function findMonitor({ containers }: Cluster): FoundContainer | undefined {
  const monitors = containers.filter(isMonitor);
  return monitors.find(({ state }) => state === 'running') ?? monitors[0];
}

/** Never rejects. @returns undefined unless a monitor has accepted the request */
export async function askMonitor(
  request: MonitorRequest,
  cluster: Cluster,
  clock: Clock,
): Promise<MonitorStatus | undefined> {
  const monitor = findMonitor(cluster);
  if (monitor?.state !== 'running') return undefined;
  const asking = cluster.engine.exec(monitor.id, [MONITOR_PROGRAM, JSON.stringify(request)]);
  const result = await within(clock, TIMEOUT_MS, asking).catch(() => undefined);
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), monitorResponse), result?.stdout);
  return parsed.success && 'status' in parsed.output ? parsed.output.status : undefined;
}

/** The configuration of the monitor, even if that is stopped. */
export async function deployedConfig(cluster: Cluster): Promise<MonitorConfig | undefined> {
  const monitor = findMonitor(cluster);
  const text = monitor && (await cluster.engine.readFile(monitor.id, MONITOR_CONFIG_FILE));
  return text ? parseConfig(text) : undefined;
}

/** @param backups when backups succeeded outside their schedule, in ms since the epoch, by the backup node's service */
export async function reportBackups(backups: Record<string, number>, context: DeployContext): Promise<void> {
  if (context.succeededBackups) Object.assign(context.succeededBackups, backups);
  else await askMonitor({ backups }, context, context.clock);
}
