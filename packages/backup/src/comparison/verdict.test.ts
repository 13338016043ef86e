import { expect, it } from 'vitest';
import type { Measure } from '../sources/database.ts';
import { judgeBackup, judgeRestore } from './verdict.ts';

const bytes = (byte: number): Measure => ({ byte });
const keys = (key: number, byte: number): Measure => ({ key, byte });

it.each<[string, Measure, Measure, Measure, boolean]>([
  ['an emptied Redis', keys(5001, 63_000), keys(0, 174), keys(0, 174), true],
  ['the loss of its only key', keys(1, 190), keys(0, 174), keys(0, 174), true],
  ['keys that have all expired', keys(0, 63_000), keys(0, 174), keys(0, 174), false],
  ['lasting keys that are lost among expired ones', keys(3, 63_000), keys(0, 174), keys(0, 174), true],
  ['keys in a denser encoding', keys(2, 63_000), keys(0, 174), keys(2, 900), false],
  ['an RDB file whose keys are unknown', bytes(63_000), keys(0, 174), keys(0, 174), true],
  ['a third of the rows', { row: 900 }, {}, { row: 300 }, true],
  ['rows that an event has purged', { row: 900 }, {}, { row: 700 }, false],
  ['an empty snapshot', { row: 0 }, {}, { row: 0 }, false],
  ['one discarded table', bytes(1300), bytes(880), bytes(880), true],
  ['only what the init scripts have created', bytes(90_000), bytes(80_000), bytes(80_010), true],
  ['an empty server with a shorter version', bytes(930), bytes(880), bytes(880), false],
  ['seed data that compresses differently', bytes(1_004_000), bytes(1_000_000), bytes(1_000_000), false],
  ['less than the init scripts create', bytes(5000), bytes(80_000), bytes(5010), false],
  ['the loss of the seed data too', bytes(5000), bytes(80_000), bytes(880), true],
  ['a dump in another order', bytes(100_000), bytes(880), bytes(70_000), false],
  ['a tiny file that is not restored', bytes(20), bytes(3), bytes(3), true],
  ['a server that could not be dumped at first', bytes(1300), {}, bytes(1290), false],
])('judges a restore with %s', (_, snapshot, initial, restored, isLost) => {
  expect(judgeRestore({ snapshot, initial, restored, isUpload: false }).isLost).toBe(isLost);
});

it.each<[string, Measure, Measure, Measure, boolean]>([
  ['a script that is far longer than a dump', bytes(900_000), bytes(880), bytes(9000), false],
  ['a discarded script', bytes(900_000), bytes(880), bytes(884), true],
  ['commands that set one key', bytes(30), keys(0, 174), keys(1, 190), false],
  ['an RDB file that is mostly lost', keys(900, 9000), keys(0, 174), keys(9, 400), true],
  ['tables that a restart empties', { table: 4 }, {}, { table: 0 }, true],
])('judges an upload of %s', (_, snapshot, initial, restored, isLost) => {
  expect(judgeRestore({ snapshot, initial, restored, isUpload: true }).isLost).toBe(isLost);
});

it('gives the numbers behind a verdict', () => {
  const text = (snapshot: Measure, initial: Measure, restored: Measure) =>
    judgeRestore({ snapshot, initial, restored, isUpload: false }).text;
  expect(text({ row: 900 }, {}, { row: 700 })).toBe('the server has 700 of 900 rows');
  expect(text(bytes(1300), bytes(880), bytes(881))).toBe(
    'a new dump has 881 bytes, and the snapshot 1300 (880 before the load)',
  );
});

it.each<[string, Measure, Measure, boolean]>([
  ['FLUSHALL', keys(5001, 63_000), keys(0, 174), true],
  ['FLUSHALL and a few new sessions', keys(5001, 63_000), keys(20, 9000), true],
  ['the expiry of all keys', keys(0, 63_000), keys(0, 174), false],
  ['a queue that has drained', keys(4, 63_000), keys(3, 300), false],
  ['a collapse', bytes(63_000), bytes(174), true],
  ['a cleanup', bytes(63_000), bytes(9000), false],
])('judges a backup after %s', (_, latest, dump, isLost) => {
  expect(judgeBackup(latest, dump).isLost).toBe(isLost);
});
