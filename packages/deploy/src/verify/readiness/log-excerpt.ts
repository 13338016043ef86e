import * as v from 'valibot';
import type { Engine } from '../../engine/engine.ts';
import type { FoundContainer } from '../../model/container.ts';
import { EXCERPT_SOURCE_LINES, excerptOf } from '../../support/stack-traces.ts';

const APP_LINES = 12;
const OWN_LINES = 4;
const LINE_LENGTH_MAX = 500;

const record = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    level: v.string(),
    service: v.string(),
    msg: v.string(),
    err: v.fallback(v.optional(v.object({ message: v.string() })), undefined),
  }),
);

/** The lines of a container's log that explain why it does not work, as advice: the app's, then Rollcall's warnings. */
export async function logExcerpt(container: FoundContainer, engine: Engine): Promise<string[]> {
  const read = (stream: 'stdout' | 'stderr') => readLog(container.id, engine, stream);
  const [stdout, stderr] = await Promise.all([read('stdout'), read('stderr')]);
  // A node writes its app's lines to stdout and its own to stderr. A container without an app only uses stdout.
  const hasApp = container.role === 'backend' && container.spec?.app === undefined;
  const warnings = [...new Set(extractWarnings(hasApp ? stderr : [...stdout, ...stderr]))];
  return [
    ...(hasApp && stdout.length === 0 ? ['The app has not written any output.'] : []),
    ...section("The app's last lines:", hasApp ? excerptOf(stdout, APP_LINES) : []),
    ...section("Rollcall's last warnings:", warnings.slice(-OWN_LINES)),
  ];
}

/** The end of the log of a container that is not a node, indented as advice. */
export async function plainExcerpt(id: string, engine: Engine, count: number): Promise<string[]> {
  return excerptOf(await readLog(id, engine), count).map(indented);
}

async function readLog(id: string, engine: Engine, stream?: 'stdout' | 'stderr'): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of engine.logs(id, {
    follow: false,
    tail: EXCERPT_SOURCE_LINES,
    ...(stream && { stream }),
  }))
    lines.push(line);
  return lines;
}

/** Leaves out routine lines: Serf's, and records below the level `warn`. */
function extractWarnings(lines: readonly string[]): string[] {
  return lines.flatMap((line) => {
    const parsed = v.safeParse(record, line);
    if (!parsed.success) return line.trim() === '' || /^serf: (?!.*(error|\[ERR))/i.test(line) ? [] : [line];
    const { level, service, msg, err } = parsed.output;
    return ['warn', 'error', 'fatal'].includes(level)
      ? [`${service}: ${msg}${err ? `: ${err.message}` : ''}`]
      : [];
  });
}

function section(heading: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [heading, ...lines.map(indented)];
}

function indented(line: string): string {
  return `  ${line.length > LINE_LENGTH_MAX ? `${line.slice(0, LINE_LENGTH_MAX)}…` : line}`;
}
