import { closeSync, mkdirSync, openSync, readFileSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { countLines, NEWLINE, positionFile, type Segment, segmentsIn } from './lines.ts';

const FIRST_READ_BYTES = 65_536;

/** Consecutive lines of the spool. */
export interface Batch {
  /** The line number of the first record. */
  readonly first: number;
  readonly records: readonly Buffer[];
  /** How many lines are missing before the first one. */
  readonly missing: number;
}

/** Reads the spool, starting at the first line whose delivery is unconfirmed. */
export class SpoolReader {
  readonly #directory: string;
  #confirmed: number;
  /** The number of the next line to read. */
  #next: number;
  #open: (Segment & { readonly fd: number; offset: number }) | undefined;
  #buffer = Buffer.allocUnsafe(FIRST_READ_BYTES);

  constructor(directory: string) {
    this.#directory = directory;
    this.#confirmed = positionIn(directory);
    this.#next = this.#confirmed;
  }

  /** Returns the next batch, or undefined if no lines are available yet. */
  read(): Batch | undefined {
    for (;;) {
      // Look for a successor before reading: once there is one, the open segment can no longer grow.
      const newer = this.#segments().find(({ first }) => first > (this.#open?.first ?? -1));
      if (this.#open) {
        const records = this.#readOpen(this.#open);
        if (records.length > 0) return this.#batch(this.#open, records);
      }
      if (!newer) return undefined;
      this.#enter(newer);
      if (this.#next === this.#confirmed) this.#removeDelivered();
    }
  }

  /** Marks all lines read so far as delivered. */
  confirm(): void {
    if (this.#next === this.#confirmed) return;
    this.#confirmed = this.#next;
    // Overwrite in place with the same length, which works even on a full disk.
    writePosition(this.#directory, this.#next, 'r+');
    this.#removeDelivered();
  }

  /**
   * Rewinds to the first unconfirmed line.
   *
   * @returns the number of lines that will be reread
   */
  rewind(): number {
    const again = this.#next - this.#confirmed;
    this.#close();
    this.#next = this.#confirmed;
    return again;
  }

  /** Returns the number of lines whose delivery is unconfirmed. */
  waiting(): number {
    for (const { first, path } of this.#segments().reverse()) {
      const fd = openIfThere(path);
      if (fd === undefined) continue;
      const lines = countLines(readFileSync(fd));
      closeSync(fd);
      if (lines > 0) return Math.max(0, first + lines - this.#confirmed);
    }
    return 0;
  }

  #batch(segment: Segment, records: readonly Buffer[]): Batch {
    const first = Math.max(this.#next, segment.first);
    const missing = first - this.#next;
    this.#next = first + records.length;
    return { first, records, missing };
  }

  /** Removes the segments before the open one. Call it only when all lines read so far are confirmed. */
  #removeDelivered(): void {
    for (const { first, path } of this.#segments()) {
      if (this.#open && first < this.#open.first) rmSync(path, { force: true });
    }
  }

  /** Opens the newest segment that begins at or before the next line; without one, the next newer segment. */
  #enter(newer: Segment): void {
    this.#close();
    const segment = this.#segments().findLast(({ first }) => first <= this.#next) ?? newer;
    const chosen = segment.first < newer.first ? newer : segment;
    const fd = openIfThere(chosen.path);
    // The writer has just removed the segment. The next call finds another.
    if (fd === undefined) return;
    this.#open = { ...chosen, fd, offset: 0 };
    if (chosen.first < this.#next) this.#skip(this.#open, this.#next - chosen.first);
  }

  #skip(open: { readonly fd: number; offset: number }, lines: number): void {
    const bytes = readFileSync(open.fd);
    let at = 0;
    for (let skipped = 0; skipped < lines; skipped += 1) {
      const end = bytes.indexOf(NEWLINE, at);
      // The segment is shorter than the saved position. The next segment's name accounts for the gap.
      if (end === -1) break;
      at = end + 1;
    }
    open.offset = at;
  }

  /** Reads only complete lines. */
  #readOpen(open: { readonly fd: number; offset: number }): Buffer[] {
    const length = readSync(open.fd, this.#buffer, 0, this.#buffer.length, open.offset);
    const bytes = this.#buffer.subarray(0, length);
    const records: Buffer[] = [];
    let at = 0;
    for (let end = bytes.indexOf(NEWLINE); end !== -1; end = bytes.indexOf(NEWLINE, at)) {
      records.push(Buffer.from(bytes.subarray(at, end)));
      at = end + 1;
    }
    open.offset += at;
    if (records.length > 0 || length < this.#buffer.length) return records;
    this.#buffer = Buffer.allocUnsafe(2 * this.#buffer.length);
    return this.#readOpen(open);
  }

  #segments(): Segment[] {
    try {
      return segmentsIn(this.#directory);
    } catch {
      // The writer could not create the directory yet.
      return [];
    }
  }

  #close(): void {
    if (this.#open) closeSync(this.#open.fd);
    this.#open = undefined;
  }
}

function positionIn(directory: string): number {
  try {
    const position = Number(readFileSync(positionFile(directory), 'utf8'));
    if (Number.isSafeInteger(position) && position >= 1) return position;
  } catch {
    // On the first start, create the file right away, while the disk still has space.
  }
  writePosition(directory, 1, 'w');
  return 1;
}

/** When this fails, lines are sent again after a restart. */
function writePosition(directory: string, position: number, flag: 'w' | 'r+'): void {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(positionFile(directory), String(position).padStart(16, '0'), { flag, mode: 0o600 });
  } catch {
    // The writer uses the same directory, so it logs the problem.
  }
}

function openIfThere(path: string): number | undefined {
  try {
    return openSync(path, 'r');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
