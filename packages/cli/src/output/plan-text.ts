/** The plan that a command prints before it changes anything. */

import {
  abbreviate,
  bindText,
  type Change,
  type CheckedPlan,
  counted,
  hostPorts,
  isDeployed,
  isLoopback,
  jobVariables,
  type Risk,
  type ServiceChange,
  type Spec,
  shortImage,
} from '@rollcall/deploy';
import type { Paint } from './text.ts';

type Row = readonly [action: string, subject: string, details: string];

interface PrintedPlan extends Pick<CheckedPlan, 'changes' | 'desired'> {
  /** The images to ship, pull or wrap. */
  readonly transfers?: readonly string[];
  /** The services that an app file leaves alone. */
  readonly others?: readonly string[] | undefined;
}

export function planText(heading: string, plan: PrintedPlan, paint: Paint): string {
  const { changes, desired, transfers = [], others = [] } = plan;
  if (changes.length + transfers.length === 0) return `${heading}\n  No changes.\n`;
  const rows = [
    ...changes.map((change) => rowOf(change, !desired.teardown?.deletesVolumes)),
    ...others.map((service): Row => ['keep', service, 'it was not deployed from a file']),
  ];
  const lines = [...transfers, ...aligned(rows, paint)];
  return `${heading}\n${lines.map((line) => `  ${line}\n`).join('')}`;
}

/** The lines that follow a plan, one for each destructive or surprising step. */
export function risksText(risks: readonly Risk[], paint: Paint): string {
  return risks
    .map(
      ({ kind, text, advice = [] }) =>
        `  ${[paint(kind === 'change' ? 'yellow' : 'red', `! ${text}`), ...advice].join('\n    ')}\n`,
    )
    .join('');
}

function rowOf(change: Change, keepsVolumes: boolean): Row {
  if (change.kind === 'other') return [change.action, change.subject, change.details.join('; ')];
  if (change.kind === 'service')
    return [change.action, change.service, serviceDetails(change, keepsVolumes).join('; ')];
  const { node, action, reasons, closesPorts, spec } = change;
  const downtime = closesPorts ? ['its ports close for a few seconds'] : [];
  const ports = action === 'create' && spec ? balancerPorts(spec) : [];
  return [action, node, ['balancer', ...ports, ...reasons, ...downtime].join('; ')];
}

function serviceDetails(change: ServiceChange, keepsVolumes: boolean): string[] {
  const { role, action, reasons, count, countBefore, spec } = change;
  if (action === 'remove')
    return [
      role === 'plain' ? 'container' : counted(countBefore, 'node'),
      ...(keepsVolumes ? ['volumes are kept'] : []),
    ];
  if (action === 'run') return ['job'];
  const isResized = action !== 'create' && count !== countBefore;
  const size =
    role === 'plain' && !isResized && count <= 1
      ? 'container'
      : `${isResized ? `${countBefore} -> ` : ''}${counted(count, role === 'plain' ? 'container' : 'node')}`;
  return [
    size,
    ...(action === 'create' && spec ? newServiceDetails(spec) : reasons),
    ...(role === 'plain' && action === 'replace' ? ['it stops before its successor starts'] : []),
    ...(spec && isDeployed(change) ? publicPorts(spec) : []),
  ];
}

function newServiceDetails({ image, routes, env }: Spec): string[] {
  const { schedule, scheduleTimezone: timezone } = jobVariables;
  return [
    `image ${shortImage(image)}`,
    ...(routes ? [`route ${abbreviate(routes)}`] : []),
    ...(env[schedule.name]
      ? [`schedule ${env[schedule.name]} (${env[timezone.name] ?? timezone.fallback})`]
      : []),
  ];
}

function balancerPorts({ published }: Spec): string[] {
  const all = published ? hostPorts(published) : [];
  return [...new Set(all.map(({ address }) => address))].map((address) => {
    const ports = all.filter((each) => each.address === address).map(({ port }) => port);
    return `publishes ${ports.join(', ')} on ${bindText(address)}`;
  });
}

/** A database port that was meant for a laptop is open to everyone on a server. */
function publicPorts({ extras }: Spec): string[] {
  const open = (extras?.ports ?? []).filter(({ address }) => !isLoopback(address));
  return open.map(({ target, address }) => `publishes ${target} on ${bindText(address)}`);
}

/** A row without details is a phrase, such as "add the host web2", and is not part of the table. */
function aligned(rows: readonly Row[], paint: Paint): string[] {
  const width = (column: 0 | 1) => Math.max(...rows.map((row) => (row[2] ? row[column].length : 0)));
  return rows.map(([action, subject, details]) => {
    const color = action === 'remove' || action === 'delete' ? 'red' : 'cyan';
    if (details === '') return `${paint(color, action)} ${subject}`;
    return `${paint(color, action.padEnd(width(0)))}  ${subject.padEnd(width(1))}  ${details}`;
  });
}
