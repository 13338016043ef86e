import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Lines are kept in segments: files that are named by the number of their first line, so that a gap before the next
 * file shows how many lines are missing. A line is kept as a record: `TIME SERVICE TEXT`.
 */
export interface Segment {
  readonly first: number;
  readonly path: string;
}

export interface LogLine {
  /** When it came, ms since the epoch. */
  readonly at: number;
  readonly service: string;
  readonly text: Buffer;
  /** The name of the service is not before it: what begins with that is the service's own text. */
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

/** This file exists once the writer has ended and every line is kept. */
export function endedMark(directory: string): string {
  return join(directory, 'ended');
}

/** The file with the number of the first line that the collector is not known to have. */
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
