import { pipeline, type Readable, Transform } from 'node:stream';
import { constants, createGzip } from 'node:zlib';
import type { Engine, Progress } from '@rollcall/deploy';
import type { SavedLayer } from '@rollcall/docker';
import { timeLeft } from '../time-left.ts';

/** Level 6 takes twice as long, and makes programs only a few percent smaller. */
const GZIP_LEVEL = 3;
const GZIP_CHUNK_BYTES = 256 * 1024;

export interface UploadHost {
  readonly progress: Progress;
  readonly signal?: AbortSignal;
}

/** Sends the archives of one image to an engine, compressed, and reports the progress. */
export class Upload {
  readonly #engine: Engine;
  readonly #title: string;
  readonly #host: UploadHost;
  readonly #layers: Set<SavedLayer>;
  readonly #startedAt = performance.now();
  #readBytes = 0;
  #sentBytes = 0;

  /** @param expected the layers that are going to be sent */
  constructor(engine: Engine, title: string, expected: readonly SavedLayer[], host: UploadHost) {
    this.#engine = engine;
    this.#title = title;
    this.#layers = new Set(expected);
    this.#host = host;
  }

  /** @param layers the layers that the archive contains */
  async send(archive: Readable, layers: readonly SavedLayer[]): Promise<void> {
    for (const layer of layers) this.#layers.add(layer);
    const isCompressed = layers.length > 0 && layers.every(({ compression }) => compression);
    const level = isCompressed ? constants.Z_NO_COMPRESSION : GZIP_LEVEL;
    const body = meter((bytes) => (this.#sentBytes += bytes), this.#host.signal);
    const read = meter((bytes) => this.#report(bytes));
    // An error destroys the body, which fails the request.
    pipeline(archive, read, createGzip({ level, chunkSize: GZIP_CHUNK_BYTES }), body, () => undefined);
    try {
      await this.#engine.loadImages(body);
    } catch (error) {
      this.#host.signal?.throwIfAborted();
      throw error;
    } finally {
      body.destroy();
    }
  }

  /** @param total the number of layers in the image */
  finish(total: number): void {
    const layers = `${this.#layers.size} of ${total} ${total === 1 ? 'layer' : 'layers'}`;
    this.#host.progress.note(`sent ${this.#title}: ${layers}, ${formatBytes(this.#sentBytes)}`);
  }

  #report(bytes: number): void {
    this.#readBytes += bytes;
    const total = [...this.#layers].reduce((sum, { size }) => sum + size, 1);
    const percent = Math.min(100, Math.floor((100 * this.#readBytes) / total));
    const left = timeLeft(this.#readBytes / total, performance.now() - this.#startedAt);
    const what = `the transfer of ${this.#title}`;
    this.#host.progress.waiting(what, `${what}: ${percent}%, ${formatBytes(this.#sentBytes)}${left}`);
  }
}

function meter(onBytes: (bytes: number) => void, signal?: AbortSignal): Transform {
  return new Transform({
    signal,
    transform(chunk: Buffer, _, done) {
      onBytes(chunk.length);
      done(null, chunk);
    },
  });
}

function formatBytes(bytes: number): string {
  return bytes < 999_000 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`;
}
