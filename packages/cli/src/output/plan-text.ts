/** The plan that `deploy` and `rollback` print before they change anything. */

import type { AppPlan } from '../deploy/app/plan.ts';
import { type Change, isDeployed } from '../deploy/converge/changes.ts';
import type { ServiceTarget } from '../deploy/converge/target.ts';
import type { Risk } from '../deploy/risks/risk.ts';
import { abbreviate } from '../model/abbreviate.ts';
import type { Spec } from '../model/container.ts';
import { counted } from '../model/counted.ts';
import { balancerName } from '../model/names.ts';
import { bindText, isLoopback } from '../model/networks.ts';
import { hostPorts } from '../model/port-holders.ts';
import { shortImage } from '../model/release-name.ts';
import { type Paint, table } from './text.ts';

type Row = readonly [action: string, subject: string, details: string];

/** @param transfers the hosts to add, and the images to ship or pull */
export function appPlanText(
  heading: string,
  plan: AppPlan,
  transfers: readonly string[],
  paint: Paint,
): string {
  const balancers = plan.balancerChanges.map(({ node, action, reasons, closesPorts }): Row => {
    const downtime = closesPorts ? ['its ports close for a few seconds'] : [];
    const spec = plan.balancers.find((_, index) => balancerName(index) === node);
    const ports = action === 'create' && spec ? balancerPorts(spec) : [];
    return [action, node, ['balancer', ...ports, ...reasons, ...downtime].join('; ')];
  });
  const services = plan.changes.flatMap((change) => serviceRows(change, plan.targets, true));
  const others = plan.others.map((service): Row => ['keep', service, 'it was not deployed from a file']);
  const isEmpty = balancers.length + services.length + transfers.length === 0;
  const body = isEmpty
    ? '  No changes.\n'
    : transfers.map((line) => `  ${line}\n`).join('') +
      rowsText([...balancers, ...services, ...others], paint);
  return `${heading}\n${body}`;
}

export function rollbackPlanText(
  heading: string,
  { changes, targets }: Pick<AppPlan, 'changes' | 'targets'>,
  paint: Paint,
): string {
  const rows = changes.flatMap((change) => serviceRows(change, targets, false));
  return `${heading}\n${rows.length === 0 ? '  No changes.\n' : rowsText(rows, paint)}`;
}

/** The lines that follow a plan, one for each destructive or surprising step. */
export function risksText(risks: readonly Risk[], paint: Paint): string {
  return risks
    .map(({ kind, text }) => `  ${paint(kind === 'change' ? 'yellow' : 'red', `! ${text}`)}\n`)
    .join('');
}

function serviceRows(change: Change, targets: readonly ServiceTarget[], runsHooks: boolean): Row[] {
  const { service, role, action, reasons, count, countBefore } = change;
  if (action === 'remove')
    return [
      [action, service, `${role === 'plain' ? 'container' : counted(countBefore, 'node')}; volumes are kept`],
    ];
  if (action === 'run') return [[action, service, 'job']];
  const spec = targets.find((each) => each.service === service)?.spec;
  const isResized = action !== 'create' && count !== countBefore;
  const size =
    role === 'plain' && !isResized
      ? 'container'
      : `${isResized ? `${countBefore} -> ` : ''}${counted(count, role === 'plain' ? 'container' : 'node')}`;
  const details = [
    size,
    ...(action === 'create' && spec
      ? [`image ${shortImage(spec.image)}`, ...(spec.routes ? [`route ${abbreviate(spec.routes)}`] : [])]
      : reasons),
    ...(role === 'plain' && action === 'replace' ? ['it stops before its successor starts'] : []),
    ...(spec && isDeployed(change) ? publicPorts(spec) : []),
  ];
  const hook: Row[] =
    runsHooks && isDeployed(change) && spec?.beforeDeploy ? [['run', service, 'before-deploy']] : [];
  return [...hook, [action, service, details.join('; ')]];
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

function rowsText(rows: readonly Row[], paint: Paint): string {
  if (rows.length === 0) return '';
  const [first = [], ...rest] = rows.map(([action, ...others]) => [
    `  ${paint(action === 'remove' ? 'red' : 'cyan', action)}`,
    ...others,
  ]);
  return table(first, rest);
}
