/** A server on HAProxy's stats page. */
export interface ServerStats {
  readonly backend: string;
  readonly server: string;
  /** For example `UP`, `DOWN`, `MAINT`, `no check`, or `UP 1/3` during a transition. */
  readonly status: string;
  /** The number of active sessions. */
  readonly current: number;
  /** The cumulative number of sessions. */
  readonly total: number;
}

/** The prefix of the balancer's internal backends, which contain no nodes. */
const OWN = 'rollcall:';

/** The servers in the CSV form of the stats page (HAProxy management guide, 9.1). */
export function parseStats(csv: string): ServerStats[] {
  const [header = '', ...lines] = csv.trim().split('\n');
  const column = new Map(
    header
      .replace(/^# /, '')
      .split(',')
      .map((name, index) => [name, index]),
  );
  return lines.flatMap((line) => {
    // Splitting is safe, because no column up to the last one used here contains a comma.
    const cells = line.split(',');
    const cell = (name: string) => cells[column.get(name) ?? -1] ?? '';
    const [backend, server] = [cell('pxname'), cell('svname')];
    if (server === 'FRONTEND' || server === 'BACKEND' || backend.startsWith(OWN)) return [];
    return [
      { backend, server, status: cell('status'), current: Number(cell('scur')), total: Number(cell('stot')) },
    ];
  });
}

/** Returns the node names in a haproxy.cfg, in order. Only the servers of nodes have the `check` option. */
export function serversIn(config: string): string[] {
  return [...config.matchAll(/^\s*server\s+(\S+) .*\bcheck\b/gm)].flatMap(([, name]) => name ?? []);
}
