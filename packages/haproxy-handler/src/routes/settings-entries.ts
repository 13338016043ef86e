/*
 * The entries that the route map has in addition to routes, for the Lua code in the balancer image. No request can look one
 * up, because their keys contain uppercase letters and hosts are compared in lowercase.
 */
import type { Route } from '@rollcall/membership';
import {
  CLOUDFLARE,
  CLOUDFLARE_NETWORKS,
  CLUSTER_MEMBERS,
  firstSegment,
  foldPath,
  type GuardedService,
  hasGuard,
  type ParsedSettings,
  servicesNextToGuards,
  splitRoute,
} from '@rollcall/service-settings';
import { settingsKey } from '../haproxy/state.ts';
import { isTcp, serviceOf } from '../server.ts';
import { nativeEntries } from './native-settings.ts';

export interface SettingsInput {
  /** By backend. */
  readonly settings: ReadonlyMap<string, ParsedSettings>;
  /** The routes that each backend was granted. */
  readonly routes: ReadonlyMap<string, readonly Route[]>;
  readonly inMaintenance: ReadonlySet<string>;
  /** The backends that run several releases. */
  readonly inDeploy: ReadonlySet<string>;
  readonly memberAddresses: readonly string[];
}

type Entry = [key: string, value: string];

const CLOUDFLARE_ENTRY: Entry = [`NETWORKS:${CLOUDFLARE}`, CLOUDFLARE_NETWORKS.join(',')];

export function settingsEntries({
  settings,
  routes,
  inMaintenance,
  inDeploy,
  memberAddresses,
}: SettingsInput): Entry[] {
  const services = [...routes]
    .filter(([backend]) => !isTcp(backend))
    .map(([backend, own]): GuardedService => {
      const { shown = [], isClosed = false } = settings.get(backend) ?? {};
      return { service: backend, routes: own, isGuarded: hasGuard({ settings: shown, isClosed }) };
    });
  const checked = servicesNextToGuards(services);
  const perService = [...settings].flatMap(([backend, parsed]): Entry[] => {
    const states = [
      inMaintenance.has(serviceOf(backend)) ? 'maintenance=on' : '',
      checked.has(backend) ? 'check-path=on' : '',
      inDeploy.has(backend) ? 'in-deploy=on' : '',
    ].filter((state) => state !== '');
    const text = [...states, parsed.encoded].filter((part) => part !== '').join('&');
    if (text === '') return [];
    const native = states.length === 0 && !isTcp(backend) ? nativeEntries(backend, parsed) : [];
    return [[settingsKey(backend), text], ...native];
  });
  const allowed = new Set(
    [...settings.values()].flatMap(({ values }) => values.get('allow-from')?.[0]?.split(',') ?? []),
  );
  return [
    ...perService,
    ...(checked.size > 0 ? guardedPathEntries(services) : []),
    ...(allowed.has(CLOUDFLARE) ? [CLOUDFLARE_ENTRY] : []),
    ...(allowed.has(CLUSTER_MEMBERS)
      ? memberAddresses.map((address): Entry => [`MEMBER:${address}`, 'on'])
      : []),
  ];
}

/** `GUARDED:` maps a folded route to its literal paths. `FIRST:` marks the first segment of each. */
function guardedPathEntries(services: readonly GuardedService[]): Entry[] {
  const entries = new Map<string, string>();
  const routes = services.flatMap(({ routes: own, isGuarded }) => (isGuarded ? own : []));
  for (const { site, path } of routes.toSorted().map(splitRoute)) {
    const folded = foldPath(path);
    const key = `GUARDED:${site}${folded}`;
    entries.set(key, entries.has(key) ? `${entries.get(key)},${path}` : path);
    entries.set(`FIRST:${site}/${firstSegment(folded)}`, 'on');
  }
  return [...entries];
}
