/** Selects the lines of removed containers that `logs` shows. */
import type { StdoutLine } from '../engine/engine.ts';
import type { Cluster } from './cluster.ts';
import { byTime, type KeptLog, readKeptLogs } from './kept-logs.ts';
import { isRoutine } from './routine-lines.ts';

const UNIT_SECONDS = [86_400, 3_600, 60, 1];
const DURATION = /^(?=.)(?:([\d.]+)d)?(?:([\d.]+)h)?(?:([\d.]+)m)?(?:([\d.]+)s)?$/;
const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d)?))?$/;

export interface LogQuery {
  /** A node or a service; undefined for all. */
  readonly name: string | undefined;
  /** A result of `parseSince`, or empty. */
  readonly since: string;
  /** The same for the first time that is left out. */
  readonly until?: string | undefined;
  readonly grep?: RegExp | undefined;
  readonly hidesRoutine?: boolean;
  /** It counts the selected lines. */
  readonly tail: number | 'all';
  /** Selects only the app's output. */
  readonly app: boolean;
}

export type NamedLine = StdoutLine & { readonly name: string };

/**
 * Parses a duration before now, or an ISO 8601 time. As for `docker logs`, a time without a zone is local.
 *
 * @returns the start of that second, in the format of a line's time; undefined for invalid text
 */
export function parseSince(text: string, nowMs: number): string | undefined {
  const amounts = DURATION.exec(text)?.slice(1);
  const [, day, time = '00:00'] = TIME.exec(text) ?? [];
  // Date.parse reads February 30 as a day in March.
  if (!amounts && !(day && new Date(day).toJSON()?.startsWith(day))) return undefined;
  const seconds = UNIT_SECONDS.reduce((sum, unit, index) => sum + unit * Number(amounts?.[index] ?? 0), 0);
  const ms = amounts ? nowMs - seconds * 1000 : Date.parse(`${day}T${time}`);
  return Number.isNaN(ms) ? undefined : `${new Date(Math.max(0, ms)).toISOString().slice(0, -5)}.000000000Z`;
}

export function isSelected({ at, bytes }: StdoutLine, { until, grep, hidesRoutine }: LogQuery): boolean {
  const text = String(bytes).replace(/\r?\n$/, '');
  return !(until && at >= until) && !(hidesRoutine && isRoutine(text)) && (grep?.test(text) ?? true);
}

export function tailOf<Line>(lines: readonly Line[], tail: LogQuery['tail']): Line[] {
  return lines.slice(tail === 'all' ? 0 : Math.max(0, lines.length - tail));
}

/** `tail` applies to each service. Returns undefined if no removed container has the name or belongs to it. */
export async function earlierLogs(
  cluster: Omit<Cluster, 'containers'>,
  query: LogQuery,
): Promise<NamedLine[] | undefined> {
  const { name, since, tail, app } = query;
  // An interrupted deploy may have saved a log without removing its container.
  const isWanted = ({ id, node, service }: KeptLog) =>
    [undefined, node, service].includes(name) && !cluster.all.some((each) => each.id === id);
  let services: KeptLog[][] = [];
  const found = await readKeptLogs(cluster, (all) => {
    const wanted = all.filter(isWanted);
    const names = new Set(wanted.map(({ service }) => service));
    services = [...names].map((each) => wanted.filter(({ service }) => service === each));
    return services.flatMap((logs) => logs.filter((log) => mayContribute(log, logs, query)));
  });
  if (services.length === 0) return undefined;
  return services.flatMap((logs) => {
    const lines = found
      .filter(({ log }) => logs.includes(log))
      .flatMap(({ log, lines }) => lines.map((line) => ({ ...line, name: title(log) })))
      .filter((line) => line.at >= since && (line.isApp || !app) && isSelected(line, query));
    return tailOf(lines.sort(byTime), tail);
  });
}

/** A log need not be downloaded if the ones after it fill the tail. */
function mayContribute(
  log: KeptLog,
  ofService: readonly KeptLog[],
  { since, until, grep, tail, app, hidesRoutine }: LogQuery,
): boolean {
  const count = ({ lines, appLines, routineLines = 0 }: KeptLog) =>
    app ? appLines : lines - (hidesRoutine ? routineLines : 0);
  const later = ofService.filter(({ from }) => from > log.to).reduce((sum, each) => sum + count(each), 0);
  return log.to >= since && count(log) > 0 && (Boolean(until || grep) || tail === 'all' || later < tail);
}

function title({ node, release }: KeptLog): string {
  return `${node} (${release === undefined ? 'removed' : `release ${release}`})`;
}
