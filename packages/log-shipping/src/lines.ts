import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Lines are stored in segment files, each named after the number of its first line, so a gap between files
 * shows how many lines are missing. Each line is stored as a record: `TIME SERVICE TEXT`.
 */
export interface Segment {
  readonly first: number;
  readonly path: string;
}

export interface LogLine {
  /** When the line was received, in ms since the epoch. */
  readonly at: number;
  readonly service: string;
  readonly text: Buffer;
  /** The line has no service name prefix, so text that looks like one must not be stripped. */
  readonly isPlain?: boolean;
}

export const NEWLINE = 0x0a;
const SEGMENT_NAME = /^\d{16}$/;

/** The segments of a directory, oldest first. */
export function segmentsIn(directory: string): Segment[] {
  return readdirSync(directory)
    .filter((name) => SEGMENT_NAME.test(name))
    .sort()
    .map((name) => ({ first: Number(name), path: join(directory, name) }));
}

export function segmentPath(directory: string, first: number): string {
  return join(directory, String(first).padStart(16, '0'));
}

/** The writer creates this file at shutdown, after it has stored the last line. */
export function endedMark(directory: string): string {
  return join(directory, 'ended');
}

/** The file that holds the number of the first line whose delivery is unconfirmed. */
export function positionFile(directory: string): string {
  return join(directory, 'position');
}

export function countLines(bytes: Uint8Array): number {
  let count = 0;
  for (let at = bytes.indexOf(NEWLINE); at !== -1; at = bytes.indexOf(NEWLINE, at + 1)) count += 1;
  return count;
}

/** @param lines whole lines of one service */
export function recordsOf(at: number, service: string, lines: Buffer): Buffer {
  const head = Buffer.from(`${at} ${service} `);
  const records = Buffer.allocUnsafe(lines.length + countLines(lines) * head.length);
  let to = 0;
  for (let from = 0; from < lines.length; ) {
    const end = lines.indexOf(NEWLINE, from) + 1;
    to += head.copy(records, to);
    to += lines.copy(records, to, from, end);
    from = end;
  }
  return records;
}

/** @param record without its newline */
export function lineOf(record: Buffer): LogLine {
  const afterTime = record.indexOf(' ');
  const afterService = record.indexOf(' ', afterTime + 1);
  return {
    at: Number(record.toString('latin1', 0, afterTime)),
    service: record.toString('latin1', afterTime + 1, afterService),
    text: record.subarray(afterService + 1),
  };
}
