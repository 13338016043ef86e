import {
  closeSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { countLines, endedMark, NEWLINE, segmentPath, segmentsIn } from './lines.ts';

/** The size limit is divided into this many segments. The oldest are removed to make room for a new one. */
const SEGMENTS = 8;

/**
 * Writes to a nearly full disk fail intermittently. That counts as one problem until none has failed for this
 * long.
 */
const RECOVERED_MS = 60_000;

/** The problems of a spool that are logged. */
export type Problem = { readonly kind: 'full' } | { readonly kind: 'failed'; readonly error: Error };

/**
 * Buffers lines on disk, and drops the oldest at the size limit. It never throws, and blocks only on disk
 * I/O. Lines that cannot be written are still numbered, so the gap shows how many are missing.
 */
export class Spool {
  readonly #directory: string;
  readonly #limitBytes: number;
  readonly #segmentBytes: number;
  readonly #onProblem: (problem: Problem) => void;
  #next = 1;
  #open: { readonly fd: number; bytes: number } | undefined;
  #failedAt = 0;
  #problem: Problem['kind'] | undefined;

  /** `onProblem` is called when a problem starts, and not again while it lasts. */
  constructor(directory: string, limitBytes: number, onProblem: (problem: Problem) => void) {
    this.#directory = directory;
    this.#limitBytes = limitBytes;
    this.#segmentBytes = Math.floor(limitBytes / SEGMENTS);
    this.#onProblem = onProblem;
    this.#attempt(() => {
      mkdirSync(directory, { recursive: true, mode: 0o700 });
      rmSync(endedMark(directory), { force: true });
      const last = segmentsIn(directory).at(-1);
      if (last) this.#next = last.first + countLines(readFileSync(last.path));
    });
  }

  /** @param records the output of `recordsOf` */
  append(records: Buffer): void {
    for (const part of partsOf(records, this.#segmentBytes)) {
      const isWritten = this.#attempt(() => this.#write(part));
      this.#next += countLines(part);
      // Start a new segment, whose name accounts for the lost lines. It also lets the shipper free space,
      // because the shipper removes only segments that have a successor.
      if (!isWritten) this.#attempt(() => this.#openSegment());
    }
  }

  /** Call this after the last line. */
  end(): void {
    this.#close();
    this.#attempt(() => closeSync(openSync(endedMark(this.#directory), 'w', 0o600)));
  }

  #write(records: Buffer): void {
    if (this.#open && this.#open.bytes + records.length > this.#segmentBytes) this.#close();
    const segment = this.#open ?? this.#openSegment();
    const { fd, bytes } = segment;
    let written = 0;
    try {
      while (written < records.length) written += writeSync(fd, records, written);
    } catch (error) {
      // Discard the partial write, which would otherwise be mistaken for a complete one.
      ftruncateSync(fd, bytes);
      throw error;
    }
    segment.bytes += records.length;
    if (this.#problem === 'failed' && performance.now() - this.#failedAt > RECOVERED_MS)
      this.#problem = undefined;
  }

  #openSegment(): { fd: number; bytes: number } {
    const segments = segmentsIn(this.#directory).map((segment) => ({
      ...segment,
      bytes: bytesOf(segment.path),
    }));
    let kept = segments.reduce((sum, { bytes }) => sum + bytes, 0);
    // Reserve space for the new segment, and for a removed one that the shipper may still have open.
    const room = this.#limitBytes - 2 * this.#segmentBytes;
    const isFull = kept > room;
    for (const { path, bytes } of segments) {
      if (kept <= room) break;
      rmSync(path, { force: true });
      kept -= bytes;
    }
    if (!isFull && this.#problem === 'full') this.#problem = undefined;
    this.#open = { fd: openSync(segmentPath(this.#directory, this.#next), 'w', 0o600), bytes: 0 };
    // On a full disk, each attempt leaves an empty segment behind.
    const last = segments.at(-1);
    if (last?.bytes === 0 && last.first < this.#next) rmSync(last.path, { force: true });
    if (isFull) this.#report({ kind: 'full' });
    return this.#open;
  }

  /** @returns whether `work` succeeded */
  #attempt(work: () => void): boolean {
    try {
      work();
      return true;
    } catch (error) {
      this.#close();
      this.#failedAt = performance.now();
      this.#report({ kind: 'failed', error: error as Error });
      return false;
    }
  }

  #report(problem: Problem): void {
    if (this.#problem === problem.kind) return;
    this.#problem = problem.kind;
    this.#onProblem(problem);
  }

  #close(): void {
    if (this.#open) closeSync(this.#open.fd);
    this.#open = undefined;
  }
}

/** Returns 0 for a segment that the shipper has just removed. */
function bytesOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** Splits records at line boundaries into parts of at most `bytes`. A longer line becomes its own part. */
function* partsOf(records: Buffer, bytes: number): Generator<Buffer, undefined> {
  for (let from = 0; from < records.length; ) {
    const fits = records.subarray(from, from + bytes).lastIndexOf(NEWLINE);
    const last = fits === -1 ? records.indexOf(NEWLINE, from) : from + fits;
    const end = last === -1 ? records.length : last + 1;
    yield records.subarray(from, end);
    from = end;
  }
}
