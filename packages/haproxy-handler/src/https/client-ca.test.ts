import { deriveIdentity, LocalIssuer } from '@rollcall/certificates';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { exampleValues, renderConfiguration } from '../configuration/render.ts';
import { builtInTemplate } from '../configuration/templates.ts';
import { parseClientCa } from './client-ca.ts';

const issuer = new LocalIssuer(deriveIdentity(Buffer.alloc(32)).localCaKey);
const root = `${(await issuer.createRoot()).trim()}\n`;

it('keeps only the certificates, whatever surrounds them and however their lines end', () => {
  fc.assert(
    fc.property(fc.string(), fc.constantFrom('\n', '\r\n', ' ', '\n  '), (text, ending) => {
      const pem = root.replaceAll('\n', ending);
      expect(parseClientCa(text + pem + text + pem + text)).toBe(root + root);
    }),
  );
});

it('rejects a path, a truncated certificate, and a certificate without its root', async () => {
  const [leaf = ''] = /-+BEGIN CERT.*?END CERTIFICATE-+/s.exec(await issuer.issue({ host: 'a.test' })) ?? [];
  expect(parseClientCa(leaf + root)).toBe(`${leaf}\n${root}`);
  for (const text of ['/etc/ca.pem', root + root.slice(0, 200), leaf])
    expect(parseClientCa(text)).toBeUndefined();
});

it('the rule stays if HTTPS is unavailable, and a comment does not count as the rule', () => {
  const values = { ...exampleValues, clientCaFile: '/ca.pem' };
  expect(renderConfiguration(builtInTemplate, values)).toContain('unless { ssl_c_used }');
  const text = builtInTemplate.text.replace(/^.*ssl_c_used/m, '# $&');
  expect(() => renderConfiguration({ file: 'custom.hbs', text }, values)).toThrow('custom.hbs has no rule');
});
