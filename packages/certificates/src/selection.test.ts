import fc from 'fast-check';
import { expect, it } from 'vitest';
import { coversHost } from './names.ts';
import {
  type Candidate,
  isValid,
  listSecureHosts,
  listServed,
  lookUp,
  selectCertificates,
} from './selection.ts';
import { DAY } from './time.ts';

const NOW = 100 * DAY;
const HOST = 'a.b.org';

function candidate(pem: string, [from, to]: [number, number], more: Partial<Candidate> = {}): Candidate {
  const validity = { startsAt: from * DAY, expiresAt: to * DAY };
  return {
    pem,
    names: [HOST],
    keyType: 'ECDSA',
    source: 'custom',
    isTrusted: true,
    issuer: '',
    ...validity,
    ...more,
  };
}

const old = candidate('old', [10, 400]);
const renewed = candidate('renewed', [90, 180]);
const expired = candidate('expired', [95, 99]);
const wildcard = candidate('wildcard', [92, 180], { names: ['*.b.org'] });
const acme = candidate('acme', [99, 180], { source: 'acme' });

it.each([
  ['the newest', [old, renewed], ['renewed']],
  ['a valid one over a newer expired one', [old, expired], ['old']],
  ['a valid one over one that is not valid yet', [old, candidate('future', [101, 200])], ['old']],
  ['an expired one over none', [expired], ['expired']],
  [
    'one of each key type',
    [old, renewed, candidate('rsa', [95, 180], { keyType: 'RSA' })],
    ['renewed', 'rsa'],
  ],
  [
    'a valid RSA one over an expired ECDSA one',
    [expired, candidate('rsa', [9, 180], { keyType: 'RSA' })],
    ['rsa'],
  ],
  ['the exact name over a wildcard', [old, wildcard], ['old']],
  ['a valid wildcard over an expired exact name', [expired, wildcard], ['wildcard']],
  ['a custom one over an automatic one', [acme, wildcard], ['wildcard']],
  ['a valid automatic one over an expired custom one', [acme, expired], ['acme']],
])('serves %s', (_, candidates, expected) => {
  for (const ordered of [candidates, candidates.toReversed()]) {
    expect(lookUp(selectCertificates(ordered, NOW), HOST).map(({ pem }) => pem)).toEqual(expected);
  }
});

it('the served names lead a client to exactly the selected certificates, which are valid if any is', () => {
  const hosts = [HOST, 'c.b.org', 'b.org'];
  const shape = fc.record({
    names: fc.subarray([...hosts, '*.b.org'], { minLength: 1 }),
    keyType: fc.constantFrom('ECDSA', 'RSA'),
    source: fc.constantFrom('custom' as const, 'acme' as const),
    startsAt: fc.integer({ min: 0, max: 110 * DAY }),
    expiresAt: fc.constantFrom(99 * DAY, 200 * DAY),
  });
  fc.assert(
    fc.property(fc.array(shape, { maxLength: 6 }), (shapes) => {
      const candidates = shapes.map((each, index) => candidate(String(index), [0, 0], each));
      const selection = selectCertificates(candidates, NOW);
      const served = listServed(selection);
      for (const host of hosts) {
        // For each key type, a TLS server looks for the exact name first and then for a wildcard.
        const reachable = ['ECDSA', 'RSA'].flatMap((keyType) => {
          const typed = served.filter(({ pem }) => candidates[Number(pem)]?.keyType === keyType);
          const exact = typed.filter(({ names }) => names.includes(host));
          if (exact.length > 0) return exact;
          return typed.filter((each) => coversHost(each.names, host) && !each.excludedHosts.includes(host));
        });
        const selected = lookUp(selection, host);
        expect(reachable.map(({ pem }) => pem)).toEqual(selected.map(({ pem }) => pem));
        const hasValid = candidates.some((each) => coversHost(each.names, host) && isValid(each, NOW));
        expect(selected.length > 0 && selected.every((each) => isValid(each, NOW))).toBe(hasValid);
      }
    }),
    { numRuns: 500 },
  );
});

it('only hosts with a valid and trusted certificate are redirected to HTTPS', () => {
  const candidates = [
    wildcard,
    candidate('local', [0, 200], { names: ['localhost'], source: 'local', isTrusted: false }),
    candidate('lapsed', [0, 1], { names: ['lapsed.org'] }),
    candidate('unrouted', [0, 200], { names: ['*.c.org'], source: 'acme' }),
  ];
  const wanted = [HOST, 'localhost', 'lapsed.org', 'none.org'];
  expect(listSecureHosts(selectCertificates(candidates, NOW), wanted, NOW)).toEqual(['*.c.org', HOST]);
});
