import fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatEndpoint, parseEndpoint } from './endpoint.ts';
import { parseSeed, resolveSeeds } from './seeds.ts';

test('a seed that is not an address is rejected by name', () => {
  const code = 'SEED_INVALID';
  const message = expect.stringContaining('"a b"');
  expect(() => parseSeed('a b', 7946)).toThrow(expect.objectContaining({ code, message }));
});

test('seeds become addresses, each once; a name that does not resolve becomes none', async () => {
  const seeds = ['127.0.0.1', 'no-such-host.invalid', '127.0.0.1:7946', '[::1]:5'].map((text) =>
    parseSeed(text, 7946),
  );
  expect(await resolveSeeds(seeds, 60_000)).toEqual(['127.0.0.1:7946', '[::1]:5']);
});

test('any host name or address is parsed, with or without a port', () => {
  const hosts = fc.oneof(fc.domain(), fc.ipV4(), fc.ipV6());
  fc.assert(
    fc.property(hosts, fc.integer({ min: 1, max: 65_535 }), (host, port) => {
      expect(parseSeed(formatEndpoint(host, port), 7946)).toEqual({ host, port });
      expect(parseSeed(host, 7946)).toEqual({ host, port: 7946 });
    }),
  );
});

test('any other text is either a seed that survives a round trip or SEED_INVALID', () => {
  const pieces = fc.constantFrom(
    'a',
    'b.example',
    '10.0.0.1',
    '::1',
    '[::1]',
    ':80',
    ':0',
    ':65536',
    '[',
    ' ',
  );
  const outcomes = { accepted: 0, rejected: 0 };
  fc.assert(
    fc.property(fc.string({ unit: pieces, maxLength: 3 }), (text) => {
      const seed = parseEndpoint(text, 7946);
      outcomes[seed ? 'accepted' : 'rejected'] += 1;
      if (seed) expect(parseSeed(formatEndpoint(seed.host, seed.port), 1)).toEqual(seed);
      else expect(() => parseSeed(text, 7946)).toThrow(expect.objectContaining({ code: 'SEED_INVALID' }));
    }),
    { numRuns: 300 },
  );
  expect(Math.min(outcomes.accepted, outcomes.rejected)).toBeGreaterThan(30);
});
