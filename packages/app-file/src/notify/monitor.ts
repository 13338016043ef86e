/** The monitor of an app that has notifications, a heartbeat or backups. */
import {
  builtInName,
  type Cluster,
  deployedConfig,
  MONITOR_SECRET,
  monitorSpec,
  type Risk,
  riskyChanges,
  type Spec,
} from '@rollcall/deploy';
import { formatOf, type MonitorConfig } from '@rollcall/monitor';
import type { App, BuiltIn } from '../file/app.ts';
import { contentOrFile, type Files, PEM_CERTIFICATE } from '../specs/content-or-file.ts';

function hasMonitor({ cluster: { notify, backup } }: App): boolean {
  return Boolean(notify?.url || notify?.heartbeat || backup?.repository);
}

/** @param specs those of the file's services */
export async function monitorServices(
  app: App,
  project: Files,
  specs: readonly Spec[],
  taken: readonly string[],
): Promise<BuiltIn[]> {
  if (!hasMonitor(app)) return [];
  const { url, format, heartbeat, ca, interval, resources = Boolean(url) } = app.cluster.notify ?? {};
  const config: MonitorConfig = {
    app: app.name,
    webhook: url ? { url, format: format || formatOf(url) } : undefined,
    heartbeat: heartbeat || undefined,
    ca: url || heartbeat ? await contentOrFile(ca, ['notify', 'ca'], PEM_CERTIFICATE, project) : undefined,
    intervalMs: interval,
    ...(resources && { resources }),
  };
  const plain = specs.filter((spec) =>
    app.services.some(({ service, role }) => service === spec.service && role === 'plain'),
  );
  const spec = { ...monitorSpec(app.name, plain), service: builtInName('monitor', taken) };
  return [{ spec, files: new Map([[MONITOR_SECRET, Buffer.from(JSON.stringify(config))]]) }];
}

/** The removal of the whole monitor is a risk like that of any service. */
export async function notifyRisks(app: App, cluster: Cluster): Promise<Risk[]> {
  const { url, heartbeat } = app.cluster.notify ?? {};
  const before = hasMonitor(app) ? await deployedConfig(cluster) : undefined;
  return riskyChanges([
    ...(before?.webhook && !url ? ['notifications are turned off: x-rollcall.notify has no url'] : []),
    ...(before?.webhook && url && before.webhook.url !== url ? ['notifications go to another webhook'] : []),
    ...(before?.heartbeat && heartbeat && before.heartbeat !== heartbeat
      ? ['the heartbeat goes to another URL']
      : []),
    ...(before?.heartbeat && !heartbeat ? ['the heartbeat stops: x-rollcall.notify has none'] : []),
  ]);
}
