/** Decides which app has which host name. */
import { DEFAULT_ROUTE } from '@rollcall/membership';
import type { HostPort } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { bindText } from '../../model/networks.ts';
import { msg, suggest } from '../../support/message.ts';
import { type HostTable, hasApp, type TableApp } from './table.ts';

/** What an app needs from the gateway. */
export interface AppEntry extends TableApp, Pick<HostTable, 'https' | 'proxies'> {}

export interface Conflict {
  readonly host: string;
  readonly owner: string;
  /** The owner's entry: the host itself, or a wildcard that covers it. */
  readonly pattern: string;
}

/**
 * Finds the hosts of an app that another one serves. The route `/` reserves no host name.
 *
 * @param parent the app below whose wildcards a preview may have its names
 */
export function findConflicts({ apps }: HostTable, { name, hosts }: TableApp, parent?: string): Conflict[] {
  const owners = new Map(apps.flatMap((app) => app.hosts.map((host) => [host, app.name] as const)));
  return hosts.flatMap((host) => {
    const pattern = patternsFor(host).find((each) => owners.has(each)) ?? host;
    const owner = owners.get(pattern) ?? name;
    return owner === name || (owner === parent && pattern !== host) ? [] : [{ host, owner, pattern }];
  });
}

/** Finds the hosts of an app that no entry matches, and that therefore reach another app's route `/`. */
export function findDefaulted({ apps }: HostTable, { name, hosts }: TableApp): Conflict[] {
  const owner = apps.find((app) => app.hosts.includes(DEFAULT_ROUTE))?.name ?? name;
  const listed = new Set(apps.flatMap((app) => app.hosts));
  return hosts
    .filter((host) => owner !== name && !patternsFor(host).some((each) => listed.has(each)))
    .map((host) => ({ host, owner, pattern: DEFAULT_ROUTE }));
}

/** The entries that match a host, in the gateway's order of precedence. */
function patternsFor(host: string): string[] {
  const labels = host.split('.');
  return [host, ...labels.slice(1).map((_, index) => ['*', ...labels.slice(index + 1)].join('.'))];
}

/** Adds or replaces an app's entry, and removes its hosts from all others. The oldest app sets the PROXY protocol. */
export function withEntry(table: HostTable, { https, proxies, ...app }: AppEntry): HostTable {
  const own = new Set(app.hosts);
  const apps = (hasApp(table, app.name) ? table.apps : [...table.apps, app]).map((each) =>
    each.name === app.name
      ? { ...app, hosts: [...own].sort() }
      : { ...each, hosts: each.hosts.filter((host) => !own.has(host)) },
  );
  return { ...table, apps, https: table.https ?? https, ...(apps[0]?.name === app.name && { proxies }) };
}

export function withoutApp(table: HostTable, app: string): HostTable {
  return { ...table, apps: table.apps.filter(({ name }) => name !== app) };
}

export function hostText(host: string): string {
  return host === DEFAULT_ROUTE ? 'the route /' : `the host ${host}`;
}

export function conflictText({ host, owner, pattern }: Conflict): string {
  return `${hostText(host)} belongs to the app "${owner}"${pattern === host ? '' : `, which has ${pattern}`}`;
}

/** @throws CliError `HOST_TAKEN`, or `PORT_TAKEN` if two apps want all requests of the port */
export function rejectConflicts(conflicts: readonly Conflict[], { address, port }: HostPort): void {
  const [first, ...others] = conflicts;
  if (!first) return;
  const more = others.map((each) => `Also, ${conflictText(each)}.`);
  const options = conflicts.map(({ host }) => `--take-host ${host.startsWith('*') ? `'${host}'` : host}`);
  const move = msg`To move ${others.length > 0 ? 'them' : 'the route'} to this app, run ${suggest(`deploy ${options.join(' ')}`)}.`;
  if (first.host !== DEFAULT_ROUTE)
    throw new CliError('HOST_TAKEN', conflictText(first), {
      advice: [
        ...more,
        'Choose another host name, because apps cannot share one, even with different paths.',
        move,
      ],
    });
  throw new CliError(
    'PORT_TAKEN',
    `port ${port} on ${bindText(address)} is in use by the app "${first.owner}", which also has a route without a host name`,
    {
      advice: [
        ...more,
        "To share the port, put a host name into each of this app's routes. Or choose another port.",
        move,
      ],
    },
  );
}
