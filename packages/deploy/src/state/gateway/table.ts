/** The table of host names, in the text form that the gateway stores. */
import { DEFAULT_ROUTE } from '@rollcall/membership';
import type { HostPort } from '../../model/container.ts';
import { addressOf, parseAddresses } from '../../model/port-holders.ts';

export interface TableApp {
  readonly name: string;
  /** Host names and wildcards. `/` stands for all hosts that no app has. */
  readonly hosts: readonly string[];
  /** The app's other lines without its name, such as `headers 64`. */
  readonly options: readonly string[];
}

export interface HostTable {
  /** In the order of their arrival. */
  readonly apps: readonly TableApp[];
  readonly https: number | undefined;
  /** The networks that send the PROXY protocol. */
  readonly proxies: readonly string[];
  /** The lines of a later version, which this one preserves. */
  readonly unknown: readonly string[];
}

export function parseTable(text: string): HostTable {
  const lines = text
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([keyword]) => keyword !== '');
  const valuesOf = (wanted: string, among = lines) =>
    among.flatMap(([keyword, value = '']) => (keyword === wanted ? [value] : []));
  const names = valuesOf('app');
  const rest = lines.filter(([keyword = '']) => !['http', 'https', 'proxy', 'app'].includes(keyword));
  const apps = names.map((name) => {
    const own = rest.filter((words) => words.at(-1) === name).map((words) => words.slice(0, -1));
    return {
      name,
      hosts: [...valuesOf('default', own).map(() => DEFAULT_ROUTE), ...valuesOf('host', own)].sort(),
      options: own.filter(([keyword]) => keyword !== 'host' && keyword !== 'default').map(asLine),
    };
  });
  return {
    apps,
    https: valuesOf('https').flatMap(parseAddresses)[0]?.port,
    proxies: valuesOf('proxy'),
    unknown: rest.filter((words) => !names.includes(words.at(-1) ?? '')).map(asLine),
  };
}

const asLine = (words: readonly string[]) => words.join(' ');

/** A table without apps takes no port, which hands the ports back to the balancers of their owner. */
export function tableText(table: HostTable, http: HostPort): string {
  const lines = [
    ...tablePorts(table, http).map((port, index) => `${index === 0 ? 'http' : 'https'} ${addressOf(port)}`),
    ...table.proxies.map((network) => `proxy ${network}`),
    ...table.unknown,
    ...table.apps.flatMap(({ name, hosts, options }) =>
      ['app', ...hosts.map((host) => (host === DEFAULT_ROUTE ? 'default' : `host ${host}`)), ...options].map(
        (line) => `${line} ${name}`,
      ),
    ),
  ];
  return `${lines.join('\n')}\n`;
}

/** The ports that the gateway takes: that of HTTP, followed by that of HTTPS. */
export function tablePorts({ apps, https }: HostTable, { address, port }: HostPort): HostPort[] {
  return apps.length === 0 ? [] : [port, https ?? []].flat().map((each) => ({ address, port: each }));
}

export const EMPTY_TABLE = parseTable('');

export function hostsIn({ apps }: HostTable, app: string): readonly string[] {
  return apps.find(({ name }) => name === app)?.hosts ?? [];
}

export function hasApp({ apps }: HostTable, app: string): boolean {
  return apps.some(({ name }) => name === app);
}
