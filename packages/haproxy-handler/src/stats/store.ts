/** The history on a volume, which all balancers of a host write to without a lock. */

import { appendFile, link, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import {
  DETAIL_MS,
  fileName,
  floorTo,
  HOUR_MS,
  hourOf,
  MINUTE_MS,
  RETENTION_MS,
  type Sample,
  sampleSchema,
} from './format.ts';
import { notable, Total } from './total.ts';

/** 49 hours of the first and 672 of the second are 46 MB. */
const BYTES_MAX = { minutes: 600_000, total: 24_000 };

const sampleLine = v.pipe(v.string(), v.parseJson(), sampleSchema);

export class StatsStore {
  readonly #directory: string;
  readonly #writer: string;

  /** @param writer unique among those that share the directory */
  constructor(directory: string, writer: string) {
    this.#directory = directory;
    this.#writer = writer;
  }

  /** Equal for balancers that share the directory. */
  async id(): Promise<string> {
    const { dev, ino, birthtimeMs } = await stat(this.#directory);
    return `${dev}-${ino}-${birthtimeMs}`;
  }

  async append(sample: Sample): Promise<void> {
    const path = join(this.#directory, fileName(sample.at, 'minutes'));
    const { size = 0 } = (await stat(path).catch(() => undefined)) ?? {};
    // Each minute adds its share, so that the end of a busy hour is not lost. The first share is for other writers.
    const share = ((sample.at % HOUR_MS) + 10 * MINUTE_MS) / (HOUR_MS + 9 * MINUTE_MS);
    // The line ending comes first, because a full disk may have cut the previous line short.
    await appendFile(path, `\n${fitted(sample, (share * BYTES_MAX.minutes - size) / 2)}`);
  }

  /** Yields the samples of a period, hour by hour. It skips what it cannot read. */
  async *read(since: number, until: number): AsyncGenerator<Sample> {
    const names = new Set(await readdir(this.#directory));
    for (const name of [...names].sort()) {
      const hour = hourOf(name);
      if (!(hour + HOUR_MS > since && hour < until && name.endsWith('.jsonl'))) continue;
      if (name !== fileName(hour, 'total') && names.has(fileName(hour, 'total'))) continue;
      const path = join(this.#directory, name);
      const text = await stat(path)
        .then(({ size }) => (size > 2 * BYTES_MAX.minutes ? '' : readFile(path, 'utf8')))
        .catch(() => '');
      for (const line of text.split('\n').filter(Boolean)) {
        const { success, output } = v.safeParse(sampleLine, line);
        if (success && output.at >= since && output.at < until) yield output;
      }
    }
  }

  /** Replaces the files of each older hour with their total, and deletes the expired ones. */
  async compact(now: number): Promise<void> {
    const totaled = new Set<number>();
    for (const name of (await readdir(this.#directory)).sort()) {
      const hour = hourOf(name);
      if (!(hour < floorTo(now - DETAIL_MS, HOUR_MS))) continue;
      if (hour + HOUR_MS > now - RETENTION_MS) {
        if (name === fileName(hour, 'total')) continue;
        if (!totaled.has(hour)) await this.#writeTotal(hour);
        totaled.add(hour);
      }
      await rm(join(this.#directory, name), { force: true });
    }
  }

  /** The first writer wins, because a later one may have missed the files that the first has deleted. */
  async #writeTotal(hour: number): Promise<void> {
    const total = new Total();
    for await (const sample of this.read(hour, hour + HOUR_MS)) total.add(sample);
    const path = join(this.#directory, fileName(hour, 'total'));
    const draft = `${path}.${this.#writer}`;
    await writeFile(draft, fitted(total.sample(hour), BYTES_MAX.total), { flush: true });
    await link(draft, path)
      .catch(() => stat(path))
      .finally(() => rm(draft, { force: true }));
  }
}

/** Halves the detail until the sample fits. The counts of a service go last. */
function fitted(sample: Sample, bytes: number): string {
  const text = JSON.stringify(sample);
  if (Buffer.byteLength(text) <= bytes) return text;
  const half = <T>(list: T[]) => list.slice(0, list.length / 2);
  const { services, nodes, paths, events } = sample;
  const coarser = {
    services: services.map((each) => ({ ...each, durations: inPairs(each.durations) })),
    nodes: half(nodes.toSorted((a, b) => b.cpu + b.memory - a.cpu - a.memory)),
    paths: half(paths),
  };
  const smaller = [coarser, { events: notable(events, events.length / 2) }, { services: half(services) }]
    .map((changes) => ({ ...sample, ...changes }))
    .find((each) => JSON.stringify(each).length < text.length);
  return smaller ? fitted(smaller, bytes) : text;
}

/** Merges each bucket into its slower neighbor. */
function inPairs(durations: readonly [number, number][]): [number, number][] {
  const sorted = durations.toSorted(([a], [b]) => b - a);
  return sorted.flatMap(([ms, count], at) => (at % 2 ? [] : [[ms, count + (sorted[at + 1]?.[1] ?? 0)]]));
}
