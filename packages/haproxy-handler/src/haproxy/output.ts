import { BalancerError } from '../errors.ts';
import { type BackendsAndPorts, WEB_ALONE } from './backends-and-ports.ts';
import type { CurrentServer, RouteMap } from './state.ts';

/**
 * The HAProxy variable that identifies the configuration that a worker runs. It holds the fingerprint and the
 * names of the backends and ports: `FINGERPRINT/web/shop/*:5432`.
 */
export const FINGERPRINT_VARIABLE = 'proc.rollcall_fingerprint';

/** The PIDs of HAProxy's workers. */
export interface Processes {
  /** The worker that accepts new connections; undefined while there is none. */
  readonly worker: number | undefined;
  readonly oldWorkers: readonly number[];
}

type StateLine = Omit<CurrentServer, 'inFlight' | 'requests'>;

/** The bits of `srv_admin_state` and `srv_check_state` (management.txt, 9.3 "show servers state"). */
const MAINT = 0x01 | 0x02 | 0x20;
const DRAIN = 0x08 | 0x10;
const CHECK_ENABLED = 0x04;
/** `srv_op_state`: the server is down. */
const STOPPED = 0;

const STATE_COLUMNS = [
  'be_name',
  'srv_name',
  'srv_addr',
  'srv_op_state',
  'srv_admin_state',
  'srv_uweight',
  'srv_check_state',
  'srv_port',
] as const;

/** Reads `show servers state`, in version 1 of its format. */
export function parseServersState(text: string): StateLine[] {
  const [version, header = '', ...rows] = text.trim().split('\n');
  if (version !== '1') throw garbled('show servers state', text);
  const read = columnReader(header, ' ', STATE_COLUMNS);
  return rows.map((row) => {
    const cell = read(row);
    const number = (name: (typeof STATE_COLUMNS)[number]) => {
      const value = Number.parseInt(cell(name), 10);
      if (Number.isNaN(value)) throw garbled('show servers state', row);
      return value;
    };
    const admin = number('srv_admin_state');
    return {
      name: cell('srv_name'),
      backend: cell('be_name'),
      address: cell('srv_addr'),
      port: number('srv_port'),
      weight: number('srv_uweight'),
      mode: admin & MAINT ? 'maint' : admin & DRAIN ? 'drain' : 'ready',
      up: number('srv_op_state') !== STOPPED,
      checked: (number('srv_check_state') & CHECK_ENABLED) !== 0,
    };
  });
}

/** A server's counters in `show stat` (management.txt, 9.1: qcur, scur, stot). */
export interface ServerLoad {
  readonly inFlight: number;
  readonly requests: number;
}

const LOAD_COLUMNS = ['pxname', 'svname', 'qcur', 'scur', 'stot'] as const;

/** Reads `show stat`: servers as `BACKEND/SERVER`, and backends as `BACKEND/BACKEND`. */
export function parseServerLoads(text: string): Map<string, ServerLoad> {
  const [header = '', ...rows] = text.trim().split('\n');
  if (!header.includes(',scur,')) throw garbled('show stat', text);
  // No column up to the last one that is read here ever holds a comma.
  const read = columnReader(header, ',', LOAD_COLUMNS);
  return new Map(
    rows.map((row) => {
      const cell = read(row);
      const load = {
        inFlight: Number(cell('qcur')) + Number(cell('scur')),
        requests: Number(cell('stot')),
      };
      return [`${cell('pxname')}/${cell('svname')}`, load];
    }),
  );
}

/** Reads `show table` for a table that stores `conn_cur`: the open connections by key. */
export function parseConnectionCounts(text: string): Map<string, number> {
  const rows = text.matchAll(/^0x\S+ key=(\S+) .*\bconn_cur=(\d+)/gm);
  return new Map([...rows].map(([, key = '', count]) => [key, Number(count)]));
}

/** Reads these columns of a table. Splits a row only as far as needed, as there is one for each server. */
function columnReader<Name extends string>(header: string, separator: string, names: readonly Name[]) {
  const columns = header.replace(/^# /, '').split(separator);
  const indexes = new Map(names.map((name) => [name, columns.indexOf(name)]));
  const width = 1 + Math.max(...indexes.values());
  return (row: string) => {
    const cells = row.split(separator, width);
    return (name: Name) => cells[indexes.get(name) ?? -1] ?? '';
  };
}

/** Reads the master's `show proc`. */
export function parseProcesses(text: string): Processes {
  let section = '';
  const workers: number[] = [];
  const oldWorkers: number[] = [];
  for (const line of text.split('\n')) {
    if (line.startsWith('#')) section = line.trim();
    const pid = Number(/^(\d+)\s+worker\b/.exec(line)?.[1]);
    if (!pid) continue;
    if (section === '# workers') workers.push(pid);
    if (section === '# old workers') oldWorkers.push(pid);
  }
  return { worker: workers[0], oldWorkers };
}

/** Parses `get var` for the fingerprint variable, which only a generated configuration sets. */
export function parseFingerprint(text: string): {
  fingerprint: string | undefined;
  configured: BackendsAndPorts;
} {
  const [, fingerprint, names = ''] = /type=str value=<([0-9a-f]{16})((?:\/[^/>]+)*)>/.exec(text) ?? [];
  return { fingerprint, configured: names === '' ? WEB_ALONE : new Set(names.slice(1).split('/')) };
}

/** Parses `show map`. Returns undefined if the configuration does not use the map. */
export function parseRouteMap(text: string): RouteMap | undefined {
  if (text.startsWith('Unknown map')) return undefined;
  const lines = text.split('\n').filter((line) => line !== '');
  return new Map(
    lines.map((line): [string, string] => {
      const [, key, backend] = /^0x\S+ (\S+) (\S+)$/.exec(line) ?? [];
      if (key === undefined || backend === undefined) throw garbled('show map', line);
      return [key, backend];
    }),
  );
}

/** Reads `prepare map`. */
export function parseNewVersion(text: string): string {
  const version = /^New version created: (\d+)/.exec(text)?.[1];
  if (version === undefined) throw garbled('prepare map', text);
  return version;
}

/**
 * Counts the client streams in `show sess`: TCP connections and requests in flight, including those that wait
 * for a server. Idle keep-alive connections and CLI sessions do not count.
 */
export function countStreams(text: string): number {
  return text.split('\n').filter((line) => /^0x.* fe=/.test(line) && !/ fe=(GLOBAL|MASTER) /.test(line))
    .length;
}

/** Extracts the cause of a failed start or reload from HAProxy's output. Without alerts, returns all of it. */
export function alertsIn(text: string): string {
  const alerts = [...text.matchAll(/^\[ALERT\]\s+\(\d+\) : (.*)$/gm)].map(([, alert = '']) =>
    alert.replace(/^config : /, '').replace(/\.$/, ''),
  );
  // Skip the summary lines, which only report that there were errors.
  const telling = alerts.filter((alert) => !/^(Error\(s\) found|Fatal errors found)/.test(alert));
  return (telling.length > 0 ? telling : alerts).join('; ') || text.trim();
}

function garbled(command: string, text: string): BalancerError {
  const start = JSON.stringify(text.slice(0, 100));
  return new BalancerError('HAPROXY_GARBLED', `Cannot parse HAProxy's response to "${command}": ${start}`);
}
