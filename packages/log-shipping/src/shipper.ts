import { existsSync, statSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { Connection } from './connection.ts';
import { endedMark, lineOf } from './lines.ts';
import type { ShippingSettings } from './settings.ts';
import { type Batch, SpoolReader } from './spool-reader.ts';
import { syslogFrames } from './syslog-message.ts';

/** The spool is polled because all containers on a host share a small number of inotify instances. */
const POLL_INTERVAL_MS = 200;

/** Each connection is limited in size and duration, because all of its lines are resent if it breaks. */
const CONNECTION_BYTES = 1_000_000;
const CONNECTION_MS = 5000;

const MIN_RETRY_MS = 200;
const MAX_RETRY_MS = 5000;

/** The stop timeout when only the shipper is stopping, not the container. */
const STOP_ALONE_MS = 2000;

/** Caps the stop timeout, even for a container with a long drain timeout. */
const MAX_STOP_MS = 50_000;

/** Sends spooled lines to the collector, retrying until they are delivered. */
export class Shipper {
  readonly #settings: ShippingSettings;
  readonly #log: (line: string) => void;
  readonly #reader: SpoolReader;
  /** The collector's description in log messages. */
  readonly #collector: string;
  readonly #stop = new AbortController();
  #away = false;
  /** The line number of the last reported gap. It prevents a duplicate report when lines are reread. */
  #lossLoggedAt = 0;

  constructor(settings: ShippingSettings, log: (line: string) => void) {
    this.#settings = settings;
    this.#log = log;
    this.#reader = new SpoolReader(settings.folder);
    const { host, port } = settings.collector;
    this.#collector = `the collector ${host}:${port}`;
  }

  /**
   * Resolves after `stop()` once the writer has finished and either all lines are sent or an attempt fails.
   */
  async run(): Promise<void> {
    let retryMs = MIN_RETRY_MS;
    while (!this.#isDone()) {
      const batch = this.#reader.read();
      if (!batch) {
        await pause(POLL_INTERVAL_MS);
        continue;
      }
      try {
        await this.#ship(batch);
        retryMs = MIN_RETRY_MS;
      } catch (error) {
        const again = this.#reader.rewind();
        this.#logAway(error as Error, again);
        if (this.#stopping && this.#writerHasEnded()) return;
        await this.#pauseUnlessStopped(retryMs);
        retryMs = Math.min(2 * retryMs, MAX_RETRY_MS);
      }
    }
  }

  /**
   * Starts flushing the remaining lines, including those that the writer still adds.
   *
   * @returns the time available for the flush, in ms
   */
  stop(): number {
    this.#stop.abort();
    const { mark, budgetMs } = this.#settings.stop;
    try {
      const leftMs = statSync(mark).mtimeMs + budgetMs - Date.now();
      return Math.min(Math.max(POLL_INTERVAL_MS, leftMs), MAX_STOP_MS);
    } catch {
      return STOP_ALONE_MS;
    }
  }

  /** The number of lines that are left for the next start. */
  waiting(): number {
    return this.#reader.waiting();
  }

  /** Sends batches over one connection, starting with `first`. */
  async #ship(first: Batch): Promise<void> {
    const connection = await Connection.open(this.#settings.collector);
    try {
      if (this.#away) this.#log(`${this.#collector} is reachable again`);
      this.#away = false;
      const until = performance.now() + CONNECTION_MS;
      let sentBytes = 0;
      for (let batch: Batch | undefined = first; ; batch = this.#reader.read()) {
        if (batch) {
          const bytes = this.#framesOf(batch);
          await connection.send(bytes);
          sentBytes += bytes.length;
        } else if (this.#stopping) break;
        else await connection.pause(POLL_INTERVAL_MS);
        if (sentBytes > CONNECTION_BYTES || performance.now() > until) break;
      }
      await connection.finish();
      this.#reader.confirm();
    } finally {
      connection.destroy();
    }
  }

  #framesOf({ first, records, missing }: Batch): Buffer {
    if (missing > 0 && first > this.#lossLoggedAt) {
      this.#lossLoggedAt = first;
      this.#log(`${missing} lines before number ${first} were lost because the buffer was full`);
    }
    const { node, framing = 'octet-counting', apps = [] } = this.#settings;
    const frames = records.map((record, index) => {
      const line = lineOf(record);
      const isPlain = apps.includes(line.service);
      return syslogFrames({ ...line, isPlain }, first + index, node, framing);
    });
    return Buffer.concat(frames);
  }

  get #stopping(): boolean {
    return this.#stop.signal.aborted;
  }

  /** `stop()` interrupts the backoff and shortens later ones. */
  async #pauseUnlessStopped(ms: number): Promise<void> {
    if (this.#stopping) await pause(POLL_INTERVAL_MS);
    else await pause(ms, undefined, { signal: this.#stop.signal }).catch(() => {});
  }

  #isDone(): boolean {
    return this.#stopping && this.#writerHasEnded() && this.#reader.waiting() === 0;
  }

  #writerHasEnded(): boolean {
    return existsSync(endedMark(this.#settings.folder));
  }

  #logAway(error: Error, again: number): void {
    if (this.#away) return;
    this.#away = true;
    this.#log(
      `${this.#collector} is unreachable (${error.message}): buffering lines and retrying, ${again} so far`,
    );
  }
}
