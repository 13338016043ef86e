/** Shortens a log so that its exceptions stay visible. */

import { stripVTControlCharacters } from 'node:util';

/** How much of a log to read for an excerpt. The traces of one error can take hundreds of lines. */
export const EXCERPT_SOURCE_LINES = 1_000;

const TRACE_LINES_MAX = 3;
const EARLIER_EXCEPTIONS_MAX = 3;
/** A message may have several lines, as with an SQL statement. */
const MESSAGE_LINES_MAX = 20;
const GAP = '…';

const PYTHON_FRAME = /^\s+(\| +)?File ".+", line \d+/;
/** Each of these begins a trace, or continues it. */
const FRAMES = [
  PYTHON_FRAME,
  // Node.js, Java and .NET.
  /^\s+at \S/,
  // Ruby. A line with a message after the method's name is an exception.
  /^\s+from \S+:\d+/,
  /\S:\d+:in [`'][^']*'$/,
  // PHP.
  /^(Stack trace:|\[stacktrace\])$|^#\d+ (\{main\}|\[internal function\]|.+\(\d+\): )/,
  // Go.
  /^(goroutine \d+ .*\[.+\]:|runtime stack:)$/,
];
const GO_FRAME = /^\t\S.*\.(go|s):\d+/;
/** Source lines, the properties of a Node.js error, and Java's `... 12 more`. */
const DETAIL = /^((\t|\s\s)\s*(?!\s|\| \S)|\}$|\.\.\.\d* ?\w* frames elided)/;
/** A cause is indented like a detail, as in an AggregateError of Node.js. */
const CAUSE = /^\s+(Suppressed: |Caused by: |\[cause\]: |(\S+ )?\S*(error|exception)( \[\w+\])?: )/i;
/** Python underlines a part of the source line. */
const UNDERLINE = /^[\s|]*[~^]+$/;
/** Node.js, PHP and `go run` add a line to the trace of a crash. */
const AFTER_TRACE = /^(Node\.js v\S+|\s+thrown in .+|exit status \d+)?$/;
const EXCEPTION = /error|exception|\bpanic\b|^caused by: |\w::\w+[:)]/i;

interface Trace {
  readonly start: number;
  /** The index after its last line. */
  readonly end: number;
  /** Python prints the innermost frame and the exception last. */
  readonly isReversed: boolean;
}

/** The last `count` lines without most stack frames, after the last exceptions that are no longer among them. */
export function excerptOf(log: readonly string[], count: number): string[] {
  const lines = log.map((line) => stripVTControlCharacters(line).trimEnd());
  const traces = findTraces(lines);
  const shown = new Map(lines.entries());
  for (const trace of traces) shorten(trace, shown);
  const tail = [...shown].filter(([, line]) => line !== '').slice(-count);
  const visible = tail.map(([, line]) => line);
  const exceptions = traces.flatMap((trace, at) => exceptionOf(trace, lines, traces[at - 1]?.end ?? 0) ?? []);
  const earlier = [...new Set(exceptions.reverse())]
    .filter((line) => !visible.includes(line))
    .slice(0, EARLIER_EXCEPTIONS_MAX)
    .reverse();
  return [...earlier, ...(earlier.length > 0 ? [GAP] : []), ...visible];
}

/** The last line of a log, or the exception if the log ends with its trace. */
export function lastMessage(log: readonly string[]): string | undefined {
  const lines = log.map((line) => stripVTControlCharacters(line).trimEnd());
  const [trace, previous] = findTraces(lines).reverse();
  const isLast = trace && lines.slice(trace.end).every((line) => AFTER_TRACE.test(line));
  return (isLast && exceptionOf(trace, lines, previous?.end ?? 0)) || log.at(-1);
}

function findTraces(lines: readonly string[]): Trace[] {
  const isFrame = (at: number) => FRAMES.some((frame) => frame.test(lines[at] ?? ''));
  // Go prints a function and its file on two lines, and an empty line between two goroutines.
  const continues = (at: number, isReversed: boolean) =>
    isFrame(at) ||
    (DETAIL.test(lines[at] ?? '') && (isReversed || !CAUSE.test(lines[at] ?? ''))) ||
    GO_FRAME.test(lines[at + 1] ?? '') ||
    (lines[at] === '' && isFrame(at + 1));
  const traces: Trace[] = [];
  for (let at = 0; at < lines.length; at += 1) {
    if (!isFrame(at)) continue;
    const [start, isReversed] = [at, PYTHON_FRAME.test(lines[at] ?? '')];
    while (at + 1 < lines.length && continues(at + 1, isReversed)) at += 1;
    traces.push({ start, end: at + 1, isReversed });
  }
  return traces;
}

/** Keeps the innermost frames. */
function shorten({ start, end, isReversed }: Trace, shown: Map<number, string>): void {
  const indexes = Array.from({ length: end - start }, (_, offset) => start + offset);
  const innermost = indexes.findLastIndex((at) => PYTHON_FRAME.test(shown.get(at) ?? ''));
  const [gap, ...others] = isReversed ? indexes.slice(0, innermost) : indexes.slice(TRACE_LINES_MAX);
  if (gap !== undefined) shown.set(gap, `    ${GAP}`);
  for (const at of [...others, ...indexes.filter((each) => UNDERLINE.test(shown.get(each) ?? ''))])
    shown.delete(at);
}

/** @param from the end of the previous trace */
function exceptionOf(
  { start, end, isReversed }: Trace,
  lines: readonly string[],
  from: number,
): string | undefined {
  if (isReversed) return lines[end] || undefined;
  const above = lines.slice(Math.max(from, start - MESSAGE_LINES_MAX), start).join('\n');
  const message = above.trimEnd().split('\n\n').at(-1)?.split('\n').filter(Boolean) ?? [];
  return message.findLast((line) => EXCEPTION.test(line)) ?? message.at(-1);
}
