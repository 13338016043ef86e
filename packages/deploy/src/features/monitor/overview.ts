/** Adds what the monitor knows to an overview. */
import type { MonitorStatus } from '@rollcall/monitor';
import type { FoundContainer } from '../../model/container.ts';
import { allContainers, type Cluster } from '../../state/cluster.ts';
import type { Overview } from '../../state/overview/overview.ts';
import { msg, suggest } from '../../support/message.ts';
import { findMonitor } from './client.ts';

type Alert = Pick<MonitorStatus['problems'][number], 'kind' | 'subject' | 'text'> & {
  readonly since?: number;
};

const RUN_KINDS = ['job', 'backup'];
/** A node's problem that consists only of a failed run. */
const FAILED_RUN = /^its run of [^;]*$/;

/**
 * Each alert is one problem, with those of its containers as details.
 *
 * @param status undefined if the monitor did not respond
 */
export function withAlerts(
  overview: Overview,
  status: MonitorStatus | undefined,
  cluster: Cluster,
): Overview {
  const monitor = findMonitor(cluster);
  // An app with backups is meant to have one.
  if (!monitor && !cluster.containers.some(({ spec }) => spec?.backup)) return overview;
  const alerts: readonly Alert[] = status?.problems ?? [
    {
      kind: 'monitor',
      subject: monitor?.service,
      text: 'The monitor is not responding, so no notifications are sent.',
    },
  ];
  const containers = allContainers(cluster);
  const found = overview.problems.flatMap((line) => {
    const container = containers.find(({ node }) => node === line.node);
    const alert = alerts.find(
      (each) => each.subject === line.node || (container && concerns(each, container)),
    );
    // The monitor repeats a node's report of a failed run, and also knows of a later `rollcall backup`.
    const isBackedUp = status?.backups.some(
      (each) => each.service === container?.service && each.succeededAt,
    );
    const isJudged = alert ? RUN_KINDS.includes(alert.kind) : isBackedUp;
    return isJudged && FAILED_RUN.test(String(line.problem)) ? [] : [{ line, alert }];
  });
  const linesOf = (alert: Alert | undefined) =>
    found.filter((each) => each.alert === alert).map(({ line }) => line);
  const problems = alerts.map((alert) => {
    const { kind, subject: node = cluster.name, text, since } = alert;
    const details = linesOf(alert).map((line) => msg`${line.node}: ${line.problem}`);
    if (!status && details.length === 0)
      details.push(msg`Run ${suggest(monitor ? `restart ${node}` : 'deploy')}.`);
    return { node, problem: text, alert: { kind, since: isoTime(since), details } };
  });
  const problem = msg`it watches nothing yet, because its deploy was interrupted; run ${suggest('deploy')}`;
  const idle = monitor && status?.expected?.balancers.length === 0 ? [{ node: monitor.node, problem }] : [];
  const backups = status?.backups.map(({ service, succeededAt }) => ({
    service,
    succeededAt: isoTime(succeededAt),
  }));
  return {
    ...overview,
    problems: [...problems, ...idle, ...linesOf(undefined)],
    ...(backups && { backups }),
  };
}

function concerns({ kind, subject }: Alert, { role, service, closedPorts }: FoundContainer): boolean {
  if (role !== 'balancer') return subject === service;
  return kind === 'port' ? closedPorts !== undefined : kind === 'balancer' && subject === undefined;
}

function isoTime(ms: number | undefined): string | null {
  return ms === undefined ? null : new Date(ms).toISOString();
}
