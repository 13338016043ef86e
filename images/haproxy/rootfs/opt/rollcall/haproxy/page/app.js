/** The services of an app that receive no requests. */

import { element, number, row, table, timeText } from './elements.js';

const KINDS = ['worker', 'database', 'container', 'job'];

export function otherServices({ services = [] }) {
  return KINDS.flatMap((kind) => services.filter((each) => each.kind === kind));
}

/** A balancer does not see plain containers, so only a monitor knows about them. */
function stateOf({ service, kind, count }, own, { members }, monitor) {
  if (monitor?.problems?.some(({ subject }) => subject === service)) return ['bad', 'see the problems'];
  if (kind === 'database' || kind === 'container')
    return ['neutral', monitor?.problems ? 'no problem reported' : 'not monitored'];
  if (members.length === 0) return ['neutral', 'not checked yet'];
  const healthy = own.filter(({ isHealthy }) => isHealthy).length;
  if (kind === 'worker' || own.length === 0)
    return [healthy < count ? 'bad' : 'good', `${healthy} of ${count} running`];
  const [run] = own[0].runs;
  if (!run) return ['neutral', 'no run yet'];
  return [
    ['succeeded', 'running'].includes(run.outcome) ? 'good' : 'bad',
    `${run.outcome}, ${timeText(run.startedAt)}`,
  ];
}

export function othersTable(services, app, monitor) {
  const rows = services.map((each) => {
    const own = app.members.filter(({ service }) => service === each.service);
    const [className, text] = stateOf(each, own, app, monitor);
    const bytes = own.reduce((sum, { usage }) => sum + (usage?.memoryBytes ?? 0), 0);
    return row(
      each.service,
      each.kind,
      element('span', { className }, text),
      bytes ? `${number.format(Math.round(bytes / 2 ** 20))} MiB` : '–',
    );
  });
  return table(['Service', 'Kind', 'State in the last minute', 'Memory'], rows);
}
