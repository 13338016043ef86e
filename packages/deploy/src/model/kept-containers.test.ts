import fc from 'fast-check';
import { expect, it } from 'vitest';
import { beyondLimits, isExpired, keptContainerName, parseKeptRecord } from './kept-containers.ts';
import { isLeaving } from './labels.ts';

const record = fc.record({
  release: fc.nat(9),
  keptAt: fc.nat().map((ms) => new Date(ms)),
  bytes: fc.nat(120),
});
const LIMITS = { bytes: 100, count: 3, images: 2 };

/** Each is `RELEASE:BYTES:IMAGE`, the oldest first. */
function dropped(...kept: string[]): string[] {
  const records = kept.map((text, index) => {
    const [release = 0, bytes, image] = text.split(':').map(Number);
    return { text, service: 'web', imageId: String(image), release, bytes, keptAt: new Date(index) };
  });
  return beyondLimits(records.reverse(), LIMITS).map(({ text }) => text);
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

it('gives the room to the latest release, and then to the smallest containers', () => {
  expect(dropped('1:5', '2:60', '3:60')).toEqual(['2:60']);
  expect(dropped('1:5', '2:50', '3:50')).toEqual(['2:50']);
  expect(dropped('1:5', '2:101')).toEqual(['2:101']);
});

it('does not let the restarts of one release displace another', () => {
  expect(dropped('1:1', '2:2', '2:3', '2:4')).toEqual(['2:2']);
});

it('does not let failed deploys hold many images', () => {
  expect(dropped('2:1:7', '2:1:8', '2:1:9')).toEqual(['2:1:7']);
});

it('stays within the size and the count', () => {
  const container = record.map((each) => ({ ...each, service: 'web', imageId: 'image' }));
  fc.assert(
    fc.property(fc.array(container), (kept) => {
      const beyond = beyondLimits(kept, LIMITS);
      const staying = kept.filter((each) => !beyond.includes(each));
      expect(staying.length).toBeLessThanOrEqual(LIMITS.count);
      expect(staying.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThanOrEqual(LIMITS.bytes);
    }),
  );
});

it('expires a container with its release, or with the first one if it is from before the history', () => {
  const expired = (...releases: number[]) =>
    [0, 1, 2, 40].filter((release) => isExpired({ release }, releases));
  expect(expired(1, 2, 3, 4, 5)).toEqual([]);
  expect(expired(2, 3, 4, 5, 6)).toEqual([0, 1, 40]);
});
