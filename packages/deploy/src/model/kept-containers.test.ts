import fc from 'fast-check';
import { expect, it } from 'vitest';
import { beyondLimits, keptContainerName, parseKeptRecord } from './kept-containers.ts';
import { isLeaving } from './labels.ts';

const record = fc.record({
  release: fc.nat(9),
  keptAt: fc.nat().map((ms) => new Date(ms)),
  bytes: fc.nat(120),
});
const LIMITS = { bytes: 100, count: 3 };

/** Each is `RELEASE:BYTES`, the oldest first. */
function dropped(...kept: string[]): string[] {
  const records = kept.map((text, index) => {
    const [release = 0, bytes] = text.split(':').map(Number);
    return { text, release, bytes, keptAt: new Date(index) };
  });
  return beyondLimits(records, LIMITS).map(({ text }) => text);
}

it('reads a record from the name, which earlier versions take for that of a leaving worker', () => {
  fc.assert(
    fc.property(record, fc.stringMatching(/^[\w.-]+$/), (given, node) => {
      const name = keptContainerName({ node }, 'shop.1', given);
      expect(parseKeptRecord(name)).toEqual(given);
      expect(isLeaving({ name })).toBe(true);
    }),
  );
  expect(parseKeptRecord('rollcall.leaving.shop-s.1.2.3')).toBeUndefined();
});

it('drops the oldest that do not fit, and keeps smaller ones before them', () => {
  expect(dropped('1:5', '2:60', '3:60')).toEqual(['2:60']);
  expect(dropped('1:5', '2:101')).toEqual(['2:101']);
});

it('does not let the restarts of one release displace another', () => {
  expect(dropped('1:1', '2:2', '2:3', '2:4')).toEqual(['2:2']);
});

it('stays within both limits, and leaves the tasks of a Swarm alone', () => {
  const task = { release: 1, keptAt: new Date(0), bytes: undefined };
  fc.assert(
    fc.property(fc.array(record), (kept) => {
      const beyond = beyondLimits([...kept, task], LIMITS);
      const staying = kept.filter((each) => !beyond.includes(each));
      expect(beyond).not.toContain(task);
      expect(staying.length).toBeLessThanOrEqual(LIMITS.count);
      expect(staying.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThanOrEqual(LIMITS.bytes);
    }),
  );
});
