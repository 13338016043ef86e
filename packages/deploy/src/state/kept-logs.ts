/**
 * Keeps the logs of removed containers in a volume, which holds an index and one compressed file for each log. The
 * Engine API can write a file but not delete one, so an expired log's file is emptied, and its name is reused.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import * as v from 'valibot';
import type { Engine, StdoutLine } from '../engine/engine.ts';
import type { VolumeFiles } from '../engine/volume-store.ts';
import type { FoundContainer } from '../model/container.ts';
import { CLUSTER_LABEL } from '../model/labels.ts';
import { Names } from '../model/names.ts';
import type { Progress } from '../support/progress.ts';
import type { Cluster } from './cluster.ts';
import { isRoutine } from './routine-lines.ts';

/** These limit each log, which travels to the CLI and back during a deploy. */
const MAX_LINES = 5_000;
const MAX_BYTES = 1_000_000;
const MAX_LOGS = 100;
/** For each service: the releases in the history, and a failed one. */
const MAX_RELEASES = 6;
const INDEX = 'index.json.gz';

const keptLog = v.object({
  file: v.string(),
  /** The ID of the container. */
  id: v.string(),
  node: v.string(),
  service: v.optional(v.string()),
  release: v.optional(v.number()),
  /** The times of the first and the last line. */
  from: v.string(),
  to: v.string(),
  lines: v.number(),
  appLines: v.number(),
  routineLines: v.optional(v.number()),
});
/** Each line is its time, whether the app wrote it, and its bytes as Latin-1, which preserves any encoding. */
const logFile = v.object({ id: v.string(), lines: v.array(v.tuple([v.string(), v.boolean(), v.string()])) });

export type KeptLog = v.InferOutput<typeof keptLog>;
type KeptLine = StdoutLine & { readonly isApp: boolean };
type Place = Pick<Cluster, 'name' | 'engine'>;

export const logsVolume = (cluster: string) => `rollcall.logs.${cluster}`;

/** Saves the logs of stopped containers before they are removed. It needs no lock, and a failure is only a warning. */
export async function keepLogs(
  context: Place & { readonly progress: Progress },
  containers: readonly FoundContainer[],
): Promise<void> {
  // Only `rollcall down` deletes the volume, and that does not apply to a cluster that Compose manages.
  const own = containers.filter(({ compose, isByHand }) => !compose && !isByHand);
  try {
    const all = await Promise.all(
      own.map(async (each) => ({ ...each, lines: await lastLines(each, context.engine) })),
    );
    const logs = all.filter(({ lines }) => lines.length > 0);
    if (logs.length > 0) await open(context, 'write', (files) => save(logs, files));
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    context.progress.warn(`could not keep the logs of ${own.map(({ node }) => node).join(', ')}: ${cause}`);
  }
}

/** @param select chooses the logs to download; it receives them in the order in which they were saved */
export async function readKeptLogs(
  place: Place,
  select: (logs: readonly KeptLog[]) => readonly KeptLog[],
): Promise<{ log: KeptLog; lines: KeptLine[] }[]> {
  if (!(await place.engine.volumes.exists(logsVolume(place.name)))) return [];
  const found = await open(place, 'read', async (files) => {
    const reading = select(await readIndex(files)).map(async (log) => {
      const stored = decode(logFile, await files.read(log.file));
      // A concurrent or interrupted save may have reused the file.
      const lines = stored?.id === log.id ? stored.lines : [];
      return {
        log,
        lines: lines.map(([at, isApp, text]) => ({ at, isApp, bytes: Buffer.from(text, 'latin1') })),
      };
    });
    return await Promise.all(reading);
  });
  return found ?? [];
}

/** Parses a line of a log with timestamps. */
export function timedLine(line: string): StdoutLine {
  const space = line.indexOf(' ');
  return { at: line.slice(0, space), bytes: Buffer.from(`${line.slice(space + 1)}\n`) };
}

export const byTime = (a: { readonly at: string }, b: { readonly at: string }) =>
  a.at < b.at ? -1 : a.at > b.at ? 1 : 0;

async function lastLines({ id, role, spec }: FoundContainer, engine: Engine): Promise<KeptLine[]> {
  const lines: KeptLine[] = [];
  const options = { follow: false, tail: MAX_LINES };
  const readStdout = async () => {
    const isApp = role !== 'balancer' && !spec?.app;
    for await (const line of engine.stdout(id, options)) lines.push({ ...line, isApp });
  };
  const readStderr = async () => {
    for await (const line of engine.logs(id, { ...options, stream: 'stderr', timestamps: true }))
      lines.push({ ...timedLine(line), isApp: false });
  };
  // There is nothing to keep if the container is already gone, or if its log driver cannot be read.
  await Promise.allSettled([readStdout(), readStderr()]);
  const fitting = lines.filter(({ bytes }) => bytes.length <= MAX_BYTES).sort(byTime);
  let size = 0;
  const lastDropped = fitting.findLastIndex(({ bytes }) => {
    size += bytes.length;
    return size > MAX_BYTES;
  });
  return fitting.slice(lastDropped + 1);
}

async function save(
  logs: readonly (FoundContainer & { lines: KeptLine[] })[],
  files: VolumeFiles,
): Promise<void> {
  let index = await readIndex(files);
  const writes = new Map<string, Buffer>();
  for (const { id, node, service, spec, lines } of logs) {
    const file = new Names(index.map((each) => each.file)).take('log');
    const times = { from: lines[0]?.at ?? '', to: lines.at(-1)?.at ?? '' };
    const counts = {
      lines: lines.length,
      appLines: lines.filter(({ isApp }) => isApp).length,
      routineLines: lines.filter(({ bytes }) => isRoutine(String(bytes))).length,
    };
    const log = { file, id, node, service, release: spec?.release, ...times, ...counts };
    const next = retained([...index.filter((each) => each.id !== id), log]);
    for (const expired of index.filter((each) => !next.includes(each)))
      writes.set(expired.file, Buffer.alloc(0));
    writes.set(
      file,
      encode({ id, lines: lines.map(({ at, isApp, bytes }) => [at, isApp, bytes.toString('latin1')]) }),
    );
    index = next;
  }
  await files.write(writes.set(INDEX, encode(index)));
}

/** Applies the limits after one log was appended. */
function retained(logs: readonly KeptLog[]): KeptLog[] {
  const ofService = (log: KeptLog) => logs.filter(({ service }) => service === log.service);
  const recent = logs.filter((log) => {
    const releases = new Set(
      ofService(log)
        .map(({ release }) => release)
        .reverse(),
    );
    return [...releases].indexOf(log.release) < MAX_RELEASES;
  });
  if (recent.length <= MAX_LOGS) return recent;
  // The release with the most logs loses its oldest, so that restarts and failed deploys do not displace other releases.
  const sizes = recent.map((log) => ofService(log).filter(({ release }) => release === log.release).length);
  return recent.toSpliced(sizes.indexOf(Math.max(...sizes)), 1);
}

async function open<T>(
  { name, engine }: Place,
  access: 'read' | 'write',
  use: (files: VolumeFiles) => Promise<T>,
) {
  return await engine.volumes.open?.(
    { name: logsVolume(name), labels: { [CLUSTER_LABEL]: name } },
    access,
    use,
  );
}

async function readIndex(files: VolumeFiles): Promise<KeptLog[]> {
  return decode(v.array(keptLog), await files.read(INDEX)) ?? [];
}

function encode(value: unknown): Buffer {
  return gzipSync(JSON.stringify(value));
}

/** Undefined for a file that is missing, or that an interruption has truncated. */
function decode<T>(schema: v.GenericSchema<unknown, T>, bytes: Buffer | undefined): T | undefined {
  try {
    return bytes && v.parse(schema, JSON.parse(gunzipSync(bytes).toString()));
  } catch {
    return undefined;
  }
}
