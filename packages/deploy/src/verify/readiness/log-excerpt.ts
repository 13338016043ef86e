import * as v from 'valibot';
import type { Engine } from '../../engine/engine.ts';
import type { FoundContainer } from '../../model/container.ts';

/** The engine counts the lines of both streams together, and Rollcall's own may outnumber the app's. */
const LINES_READ = 1_000;
const APP_LINES = 12;
const FRAMES_MAX = 3;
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
  const read = async (stream: 'stdout' | 'stderr') => {
    const lines: string[] = [];
    for await (const line of engine.logs(container.id, { follow: false, tail: LINES_READ, stream }))
      lines.push(line);
    return lines;
  };
  const [stdout, stderr] = await Promise.all([read('stdout'), read('stderr')]);
  // A node writes its app's lines to stdout and its own to stderr. A container without an app only uses stdout.
  const hasApp = container.role === 'backend' && container.spec?.app === undefined;
  const warnings = [...new Set(extractWarnings(hasApp ? stderr : [...stdout, ...stderr]))];
  return [
    ...(hasApp && stdout.length === 0 ? ['The app has not written any output.'] : []),
    ...section("The app's last lines:", hasApp ? withShortTraces(stdout).slice(-APP_LINES) : []),
    ...section("Rollcall's last warnings:", warnings.slice(-OWN_LINES)),
  ];
}

/** Node.js, Java and Ruby print an error before its stack, which would push it out of the excerpt. */
export function withShortTraces(lines: readonly string[]): string[] {
  let depth = 0;
  return lines.flatMap((line) => {
    depth = /^\s+(at|from) \S/.test(line) ? depth + 1 : 0;
    return depth <= FRAMES_MAX ? line : depth === FRAMES_MAX + 1 ? '    …' : [];
  });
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
  const shortened = (line: string) =>
    line.length > LINE_LENGTH_MAX ? `${line.slice(0, LINE_LENGTH_MAX)}…` : line;
  return lines.length === 0 ? [] : [heading, ...lines.map((line) => `  ${shortened(line)}`)];
}
