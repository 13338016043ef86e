import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { lineOf, recordsOf, segmentPath, segmentsIn } from './lines.ts';
import { Spool } from './spool.ts';
import { SpoolReader } from './spool-reader.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'rollcall-spool-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const open = (limitBytes = 80_000) => {
  const problems: string[] = [];
  return { problems, spool: new Spool(directory, limitBytes, ({ kind }) => problems.push(kind)) };
};
const append = (spool: Spool, ...lines: string[]) =>
  spool.append(recordsOf(0, 'app', Buffer.from(lines.map((line) => `${line}\n`).join(''))));

/** Reads all lines. */
function readAll(reader: SpoolReader): { texts: string[]; missing: number } {
  const texts: string[] = [];
  let missing = 0;
  for (let batch = reader.read(); batch; batch = reader.read()) {
    texts.push(...batch.records.map((record) => lineOf(record).text.toString()));
    missing += batch.missing;
  }
  return { texts, missing };
}

describe('a spool', () => {
  it('returns each line once, unchanged', () => {
    const { spool } = open();
    const reader = new SpoolReader(directory);
    expect(reader.read()).toBeUndefined();
    append(spool, 'a', '', ' b ');
    expect(readAll(reader)).toEqual({ texts: ['a', '', ' b '], missing: 0 });
    append(spool, 'c'.repeat(200_000));
    expect(readAll(reader).texts).toEqual(['c'.repeat(200_000)]);
    expect(readAll(reader).texts).toEqual([]);
  });

  it('continues with the files of an earlier version', () => {
    writeFileSync(
      join(directory, '0000000000000004'),
      '1700000000000 app app: d\n1700000000001 handler {"e":1}\n',
    );
    writeFileSync(
      join(directory, '0000000000000001'),
      '1699999999999 app a\n1699999999999 app \n0 serf serf: c\n',
    );
    writeFileSync(join(directory, 'position'), '0000000000000002');
    writeFileSync(join(directory, 'ended'), '');
    append(open().spool, 'f');
    const reader = new SpoolReader(directory);
    expect(reader.waiting()).toBe(5);
    expect(readAll(reader)).toEqual({ texts: ['', 'serf: c', 'app: d', '{"e":1}', 'f'], missing: 0 });
  });

  it('returns lines again that were not confirmed, also to another reader', () => {
    const { spool } = open();
    const reader = new SpoolReader(directory);
    append(spool, 'a');
    readAll(reader);
    reader.confirm();
    append(spool, 'b', 'c');
    readAll(reader);
    expect(reader.rewind()).toBe(2);
    expect(readAll(reader).texts).toEqual(['b', 'c']);
    expect(readAll(new SpoolReader(directory)).texts).toEqual(['b', 'c']);
    expect(reader.waiting()).toBe(2);
  });

  it('continues after a restart of the writer, without an incomplete line', () => {
    append(open().spool, 'a', 'b');
    open().spool.append(Buffer.from('0 app half'));
    append(open().spool, 'c');
    expect(readAll(new SpoolReader(directory))).toEqual({ texts: ['a', 'b', 'c'], missing: 0 });
  });

  it('drops the oldest lines at its limit, reports that once, and counts them', () => {
    const { spool, problems } = open(8000);
    for (let number = 1; number <= 1000; number += 1) append(spool, `${number} ${'x'.repeat(90)}`);
    const sizes = readdirSync(directory).map((name) => statSync(join(directory, name)).size);
    expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThanOrEqual(8000);
    const { texts, missing } = readAll(new SpoolReader(directory));
    expect(missing).toBeGreaterThan(0);
    expect(texts.map((text) => Number(text.split(' ')[0]))).toEqual(
      Array.from({ length: 1000 - missing }, (_, index) => missing + 1 + index),
    );
    expect(problems).toEqual(['full']);
  });

  it('does not exceed its limit with many lines at once', () => {
    const { spool } = open(8000);
    append(spool, ...Array.from({ length: 1000 }, (_, index) => String(index + 1)));
    const sizes = readdirSync(directory).map((name) => statSync(join(directory, name)).size);
    expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThanOrEqual(8000);
    const { texts, missing } = readAll(new SpoolReader(directory));
    expect(texts).toEqual(Array.from({ length: 1000 - missing }, (_, index) => String(missing + 1 + index)));
    expect(texts.at(-1)).toBe('1000');
  });

  it('loses no line in many restarts', () => {
    for (let start = 1; start <= 20; start += 1) append(open().spool, String(start));
    expect(readAll(new SpoolReader(directory))).toEqual({
      texts: Array.from({ length: 20 }, (_, index) => String(index + 1)),
      missing: 0,
    });
  });

  it('removes delivered lines', () => {
    const { spool } = open(8000);
    const reader = new SpoolReader(directory);
    for (let number = 1; number <= 30; number += 1) append(spool, 'x'.repeat(90));
    readAll(reader);
    reader.confirm();
    expect(segmentsIn(directory)).toHaveLength(1);
    expect(reader.waiting()).toBe(0);
  });

  it('makes room on a full disk, where the last segment is empty, and still counts the lost lines', () => {
    append(open().spool, 'a', 'b');
    const reader = new SpoolReader(directory);
    readAll(reader);
    reader.confirm();
    writeFileSync(segmentPath(directory, 10), '');
    expect(reader.read()).toBeUndefined();
    expect(segmentsIn(directory).map(({ first }) => first)).toEqual([10]);
    expect(reader.waiting()).toBe(0);

    append(open().spool, 'c');
    readAll(reader);
    reader.rewind();
    expect(readAll(reader)).toEqual({ texts: ['c'], missing: 7 });
  });

  it('never throws when it cannot write', () => {
    writeFileSync(join(directory, 'file'), '');
    const problems: string[] = [];
    const spool = new Spool(join(directory, 'file/spool'), 80_000, ({ kind }) => problems.push(kind));
    append(spool, 'a');
    spool.end();
    expect(problems).toEqual(['failed']);
  });
});
