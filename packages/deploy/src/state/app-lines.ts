/** Separates the app's log lines from those of Rollcall's own processes. */

import type { Engine, StdoutLine } from '../engine/engine.ts';
import type { FoundContainer } from '../model/container.ts';

/** How the lines of a node's app are found in its log. */
type Form =
  /** Only the app writes to stdout. */
  | 'plain'
  /** In the first releases, all s6 services wrote to stdout, and the app's lines started with `app: `. */
  | 'prefixed';

export interface NodeWithApp {
  readonly container: FoundContainer;
  readonly form: Form;
}

const APP_SERVICE = '/opt/rollcall/scandir/app';
const PREFIX = Buffer.from('app: ');

/** Selects the containers that run an app, which excludes balancers and sidecars. */
export async function nodesWithApp(
  containers: readonly FoundContainer[],
  engine: Engine,
): Promise<NodeWithApp[]> {
  const found = containers.map(async (container): Promise<NodeWithApp[]> => {
    if (container.role === 'plain') return [{ container, form: 'plain' }];
    const has = async (file: string) =>
      (await engine.readBytes(container.id, `${APP_SERVICE}/${file}`)) !== undefined;
    if (!(await has('run'))) return [];
    return [{ container, form: (await has('log/run')) ? 'prefixed' : 'plain' }];
  });
  return (await Promise.all(found)).flat();
}

/** Extracts the app's output from a line of stdout. Returns undefined if another process wrote the line. */
function extractAppLine(bytes: Buffer, form: Form): Buffer | undefined {
  if (form === 'plain') return bytes;
  return bytes.subarray(0, PREFIX.length).equals(PREFIX) ? bytes.subarray(PREFIX.length) : undefined;
}

/** Returns the lines that the app has logged so far. @param since a time, or empty for all lines */
export async function appLinesSoFar(
  { container, form }: NodeWithApp,
  engine: Engine,
  since = '',
): Promise<StdoutLine[]> {
  const lines: StdoutLine[] = [];
  for await (const { at, bytes } of engine.stdout(container.id, { follow: false, since })) {
    const line = extractAppLine(bytes, form);
    if (line) lines.push({ at, bytes: line });
  }
  return lines;
}

/** Streams the lines after a timestamp. */
export async function* timedAppLines(
  { container, form }: NodeWithApp,
  after: string,
  engine: Engine,
  signal: AbortSignal,
): AsyncGenerator<StdoutLine> {
  for await (const { at, bytes } of engine.stdout(container.id, { follow: true, signal, since: after })) {
    const line = at > after ? extractAppLine(bytes, form) : undefined;
    if (line) yield { at, bytes: line };
  }
}

/** The same without their times. */
export async function* newAppLines(...args: Parameters<typeof timedAppLines>): AsyncGenerator<Buffer> {
  for await (const { bytes } of timedAppLines(...args)) yield bytes;
}
