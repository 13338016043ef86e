import { X509Certificate } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { examplePair, exampleRoot, START } from '../examples.ts';
import { DAY } from '../time.ts';
import { isBundleForHost, parseLeaf, readInfo, readNames, readRenewalId } from './read.ts';

const root = new X509Certificate(exampleRoot);
const name = fc.stringMatching(/^(\*\.)?[a-z0-9]{1,40}(\.[a-z0-9-]{1,40}){0,4}$/);

it('a root is self-signed and may last beyond 2049', () => {
  expect([root.ca, root.verify(root.publicKey), root.subject]).toEqual([true, true, 'CN=Example CA']);
  expect(readInfo(root)).toEqual({ startsAt: START, expiresAt: START + 10_000 * DAY, issuer: 'Example CA' });
});

it('a certificate has the given names and is signed by its CA', () => {
  fc.assert(
    fc.property(fc.uniqueArray(name, { minLength: 1 }), (names) => {
      const { bundle } = examplePair(names);
      const leaf = parseLeaf(bundle);
      expect(leaf.checkIssued(root) && leaf.verify(root.publicKey)).toBe(true);
      expect(readNames(leaf)).toEqual(names);
      expect(names.every((each) => isBundleForHost(bundle, each))).toBe(true);
      expect(isBundleForHost(bundle, 'an_other.host_name')).toBe(false);
    }),
    { numRuns: 30 },
  );
});

it('a bundle needs the key of its certificate', () => {
  expect(isBundleForHost(examplePair(['a.org']).key + examplePair(['a.org']).certificate, 'a.org')).toBe(
    false,
  );
  expect(isBundleForHost('no certificate', 'a.org')).toBe(false);
});

it('names that are no host names are dropped', () => {
  const { bundle } = examplePair(['A.org', 'b.org !a.org', 'x, DNS:c.org', '../d']);
  expect(readNames(parseLeaf(bundle))).toEqual(['a.org']);
});

it('an issuer is shown without escapes', () => {
  expect(readInfo(parseLeaf(examplePair(['a.org'], { issuer: 'CA, Inc.' }).bundle)).issuer).toBe('CA, Inc.');
});

/** From RFC 9773, appendix A. */
const EXAMPLE = `-----BEGIN CERTIFICATE-----
MIIBQzCB66ADAgECAgUAh2VDITAKBggqhkjOPQQDAjAVMRMwEQYDVQQDEwpFeGFt
cGxlIENBMCIYDzAwMDEwMTAxMDAwMDAwWhgPMDAwMTAxMDEwMDAwMDBaMBYxFDAS
BgNVBAMTC2V4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEeBZu
7cbpAYNXZLbbh8rNIzuOoqOOtmxA1v7cRm//AwyMwWxyHz4zfwmBhcSrf47NUAFf
qzLQ2PPQxdTXREYEnKMjMCEwHwYDVR0jBBgwFoAUaYhba4dGQEHhs3uEe6CuLN4B
yNQwCgYIKoZIzj0EAwIDRwAwRAIge09+S5TZAlw5tgtiVvuERV6cT4mfutXIlwTb
+FYN/8oCIClDsqBklhB9KAelFiYt9+6FDj3z4KGVelYM5MdsO3pK
-----END CERTIFICATE-----
`;

it('the ARI identifier consists of the key identifier and the serial number', () => {
  expect(readRenewalId(EXAMPLE)).toBe('aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE');
  expect(readRenewalId(exampleRoot)).toBeUndefined();
});
