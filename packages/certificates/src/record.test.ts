import fc from 'fast-check';
import { expect, it } from 'vitest';
import { exampleMetadata, examplePair } from './examples.ts';
import { type HostRecord, mergeRecords, parseRecord } from './record.ts';

const host = 'a.org';
const pem = examplePair([host]).bundle;
const certificate = (at: number, isTrusted = true) => exampleMetadata({ at, isTrusted, pem });
const attempt = (at: number) => ({ at, by: 'ha', isRunning: false, begun: [at], issued: [] });
const time = fc.integer({ min: 1, max: 9 });
const record: fc.Arbitrary<HostRecord> = fc.record(
  {
    host: fc.constant(host),
    certificate: fc.tuple(time, fc.boolean()).map(([at, isTrusted]) => certificate(at, isTrusted)),
    attempt: time.map(attempt),
    renewal: time.map((at) => ({ at, renewAt: at, askAgainAt: at })),
  },
  { requiredKeys: ['host'] },
);

it('a record is read as it was written, and a truncated one is rejected', () => {
  fc.assert(
    fc.property(record, fc.nat(), (written, cut) => {
      const text = JSON.stringify(written);
      expect(parseRecord(text)).toEqual(written);
      expect(parseRecord(text.slice(0, cut % text.length))).toBeUndefined();
    }),
  );
});

it('merging takes the newer of each part', () => {
  const ours = { host, certificate: certificate(2), attempt: attempt(1) };
  const theirs = { host, certificate: certificate(1), attempt: attempt(3) };
  expect(mergeRecords(ours, theirs)).toEqual({ host, certificate: certificate(2), attempt: attempt(3) });
});

it('a trusted certificate wins over a newer untrusted one', () => {
  const trusted = { host, certificate: certificate(1) };
  expect(mergeRecords({ host, certificate: certificate(2, false) }, trusted)).toEqual(trusted);
});

it('peers converge in either order, and then stop changing', () => {
  fc.assert(
    fc.property(record, record, (a, b) => {
      const merged = mergeRecords(a, b) ?? a;
      expect(mergeRecords(b, a) ?? b).toEqual(merged);
      expect([mergeRecords(merged, a), mergeRecords(merged, b)]).toEqual([undefined, undefined]);
    }),
  );
});
