import { isDeepStrictEqual } from 'node:util';
import { splitLines } from '@rollcall/service-settings';
import { abbreviate, INLINE_ITEMS_MAX } from '../support/message.ts';
import {
  type DesiredContainer,
  type Environment,
  type FoundContainer,
  type Published,
  type Spec,
  samePublished,
  statsAddress,
} from './container.ts';
import { extraDifferences } from './extra-settings.ts';
import { shortImage } from './release-name.ts';
import { runSettingsDifferences } from './run-settings.ts';
import { jobVariables } from './schedule.ts';

const SETTINGS = 'ROLLCALL_SET';

/** Describes how a container differs from the desired one. The result is empty if it is up to date. */
export function differences(
  { spec, imageId, losesPeer }: Pick<FoundContainer, 'losesPeer' | 'spec' | 'imageId'>,
  desired: Pick<DesiredContainer, 'spec' | 'imageId'>,
): string[] {
  if (!spec) return ['unreadable label'];
  const { image, env, routes, service, published, runtime } = desired.spec;
  const changes: string[] = [];
  if (spec.image !== image) changes.push(`image ${shortImage(spec.image)} -> ${shortImage(image)}`);
  else if (imageId !== desired.imageId) changes.push(`${spec.image} was rebuilt`);
  else if (runtime && spec.runtime && runtime !== spec.runtime) changes.push('another Rollcall runtime');
  changes.push(...describeVariableChanges(spec.env, env));
  if (!isDeepStrictEqual(spec.routes, routes)) changes.push(describeRouteChanges(spec.routes, routes));
  if (spec.service !== service) changes.push(`service ${spec.service} -> ${service}`);
  // Without links, a container reaches every name holder.
  if (spec.serviceNames && !isDeepStrictEqual(spec.serviceNames, desired.spec.serviceNames))
    changes.push('the services that it can call by name');
  // A balancer of an earlier version shares no ports, and need not be replaced for that alone.
  const sharesOthers = spec.sharedPorts && !samePublished(spec.sharedPorts, desired.spec.sharedPorts);
  if (!samePublished(spec.published, published)) changes.push(describePortChanges(spec.published, published));
  else if (sharesOthers)
    changes.push(`shared ${describePortChanges(spec.sharedPorts, desired.spec.sharedPorts)}`);
  if (spec.isFromFile !== desired.spec.isFromFile) changes.push('managed by the app file');
  if (!isDeepStrictEqual(spec.beforeDeploy, desired.spec.beforeDeploy)) changes.push('before-deploy');
  if (spec.isJob !== desired.spec.isJob) changes.push('runs to completion');
  if (losesPeer) changes.push('it shares a container that is replaced');
  changes.push(...extraDifferences(spec.extras, desired.spec.extras));
  return [...changes, ...runSettingsDifferences(spec, desired.spec)];
}

function changedKeys<Value>(
  before: Readonly<Record<string, Value>>,
  after: Readonly<Record<string, Value>>,
): string[] {
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...names].filter((name) => before[name] !== after[name]).sort();
}

/** Settings and a schedule travel in variables whose names the user never wrote. */
function describeVariableChanges(before: Environment, after: Environment): string[] {
  const changed = changedKeys(before, after);
  const schedule = jobVariables.schedule.name;
  const others = changed.filter((name) => name !== SETTINGS && name !== schedule);
  const settings = changed.includes(SETTINGS) && changedKeys(settingsIn(before), settingsIn(after));
  return [
    others.length > 0 && `environment: ${others.join(', ')}`,
    settings && `settings${settings.length > 0 ? `: ${settings.join(', ')}` : ' reordered'}`,
    changed.includes(schedule) && `schedule ${before[schedule] ?? 'none'} -> ${after[schedule] ?? 'none'}`,
  ].flatMap((each) => each || []);
}

function settingsIn(env: Environment): Environment {
  const values = new Map<string, string>();
  for (const { name, text } of splitLines(env[SETTINGS] ?? ''))
    values.set(name, `${values.get(name) ?? ''}\n${text}`);
  return Object.fromEntries(values);
}

/** Two abbreviated lists could look the same, so long lists are described by their difference. */
function describeRouteChanges(before: Spec['routes'], after: Spec['routes']): string {
  if (!before || !after || Math.max(before.length, after.length) <= INLINE_ITEMS_MAX) {
    return `routes ${[before, after].map((each) => (each ? abbreviate(each) : '(image default)')).join(' -> ')}`;
  }
  const [old, desired] = [new Set(before), new Set(after)];
  const added = after.filter((route) => !old.has(route));
  const removed = before.filter((route) => !desired.has(route));
  const changes = Object.entries({ added, removed }).filter(([, routes]) => routes.length > 0);
  return (
    changes.map(([how, routes]) => `routes ${how}: ${abbreviate(routes)}`).join('; ') || 'routes reordered'
  );
}

function describePortChanges(old: Published | undefined, desired: Published | undefined): string {
  const [before, after] = [portSettings(old), portSettings(desired)];
  const changes = changedKeys(before, after).map(
    (key) => `${key} ${before[key] ?? 'none'} -> ${after[key] ?? 'none'}`,
  );
  return `ports: ${changes.join(', ')}`;
}

function portSettings(published: Published | undefined): Record<string, string | number | undefined> {
  if (!published) return {};
  const { bind, http, https, stats, tcp = {} } = published;
  const routes = Object.entries(tcp).map(([port, hostPort]) => [`tcp:${port}`, hostPort] as const);
  return { bind, http, https, stats, 'stats-bind': statsAddress(published), ...Object.fromEntries(routes) };
}
