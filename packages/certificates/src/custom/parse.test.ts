import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { examplePair, exampleRoot, START } from '../examples.ts';
import { DAY } from '../time.ts';
import { isBundleForHost } from '../x509/read.ts';
import { parseCustomCertificates } from './parse.ts';

const { key, certificate, bundle } = examplePair(['*.example.com']);
const keyObject = createPrivateKey(key);
const other = examplePair(['b.org'], { key: generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey });

const parse = (...contents: (string | Buffer)[]) =>
  parseCustomCertificates(
    contents.map((each, index) => ({ path: `file${index}`, bytes: Buffer.from(each) })),
  );

it.each([
  ['one file', [bundle]],
  ['two files', [key, certificate]],
  ['reverse order, with the root', [exampleRoot + certificate + key]],
  ['several copies', [bundle, certificate, key]],
  ['CRLF with a byte order mark', [`\uFEFF${bundle.replaceAll('\n', '\r\n')}`]],
  ['UTF-16', [Buffer.from(`\uFEFF${bundle}`, 'utf16le')]],
  ['indented lines', [bundle.replace(/^/gm, '    ')]],
  [
    'comments in Latin-1',
    [Buffer.from(`Bag Attributes\n  name: Zürich\n${key}\nx\n${certificate}`, 'latin1')],
  ],
  ['DER', [new X509Certificate(certificate).raw, key]],
  ['a SEC 1 key', [certificate + keyObject.export({ type: 'sec1', format: 'pem' })]],
])('reads %s', (_, contents) => {
  const { certificates, problems } = parse(...contents);
  expect(problems).toEqual([]);
  expect(certificates).toMatchObject([
    { names: ['*.example.com'], issuer: 'Example CA', keyType: 'ECDSA', expiresAt: START + 90 * DAY },
  ]);
  expect(isBundleForHost(certificates[0]?.pem ?? '', 'shop.example.com')).toBe(true);
});

it('finds every certificate however the blocks are spread over files, also if a key is reused', () => {
  const renewed = examplePair(['*.example.com'], { key: keyObject, startsAt: START + DAY });
  const blocks = [key, certificate, renewed.certificate, other.key, other.certificate, exampleRoot];
  const cuts = fc.array(fc.boolean(), { minLength: blocks.length, maxLength: blocks.length });
  fc.assert(
    fc.property(fc.shuffledSubarray(blocks, { minLength: blocks.length }), cuts, (shuffled, isCut) => {
      const text = shuffled.map((block, index) => (index > 0 && isCut[index] ? `|${block}` : block)).join('');
      const { certificates, problems } = parse(...text.split('|'));
      expect(problems).toEqual([]);
      expect(certificates.map(({ names, keyType }) => `${names} ${keyType}`).sort()).toEqual([
        '*.example.com ECDSA',
        '*.example.com ECDSA',
        'b.org RSA',
      ]);
    }),
    { numRuns: 40 },
  );
});

it.each([
  [
    keyObject.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'x' }),
    /encrypted key/,
  ],
  [
    keyObject.export({ type: 'sec1', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'x' }),
    /encrypted key/,
  ],
  [key, /^has a private key without a matching certificate$/],
  [certificate, /^has a certificate without a matching private key$/],
  [examplePair(['not a name']).bundle, /without a host name/],
  ['hello', /^has no certificate or private key/],
  ['-----BEGIN DH PARAMETERS-----\nAA==\n-----END DH PARAMETERS-----', /^has no certificate or private key/],
  [Buffer.of(0x30, 0x82, 1, 2, 3), /convert a \.pfx/],
  [certificate.replace('MII', 'MI'), /^is damaged/],
  [bundle + exampleRoot.slice(0, 200), /cut off/],
])('names an unusable file and still reads the others (%#)', (content, reason) => {
  const { certificates, problems } = parse(content, other.bundle);
  expect(problems).toEqual([{ path: 'file0', reason: expect.stringMatching(reason) }]);
  expect(certificates.map(({ names }) => names)).toEqual([['b.org']]);
});

it('any damage to a file leaves a certificate or a problem', () => {
  fc.assert(
    fc.property(fc.nat(bundle.length), fc.uint8Array(), fc.nat(50), (at, inserted, removed) => {
      const parts = [bundle.slice(0, at), inserted, bundle.slice(at + removed)];
      const { certificates, problems } = parse(Buffer.concat(parts.map((part) => Buffer.from(part))));
      expect(certificates.length + problems.length).toBeGreaterThan(0);
    }),
  );
});
