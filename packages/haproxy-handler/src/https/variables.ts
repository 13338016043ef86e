import type { ExternalAccount } from '@rollcall/certificates';
import { integer, oneOf, parsed } from '@rollcall/handler';
import { parseClientCa } from './client-ca.ts';
import { type HostRules, parseHostRules } from './hosts.ts';

const SECRET_BYTES_MIN = 32;

/** The balancer's variables for HTTPS. */
export const httpsVariables = {
  https: oneOf({
    name: 'ROLLCALL_HTTPS',
    about: 'Obtain certificates for the hosts of all routes and serve them over HTTPS',
    fallback: 'off',
    words: ['on', 'off'],
  }),
  httpsHosts: parsed<HostRules | undefined>({
    name: 'ROLLCALL_HTTPS_HOSTS',
    about: 'Restrict certificates to these hosts; *.example.com allows every routed subdomain',
    fallback: undefined,
    allowed: 'hosts, such as shop.example.com or *.example.com, separated by commas',
    parse: parseHostRules,
  }),
  httpsPort: integer({
    name: 'ROLLCALL_HTTPS_PORT',
    about: 'The port on which clients reach HTTPS',
    fallback: 443,
    min: 1,
    max: 65_535,
  }),
  hstsSeconds: integer({
    name: 'ROLLCALL_HSTS_SECONDS',
    about: 'The max-age of the Strict-Transport-Security header; 0 sends no header',
    fallback: 0,
    min: 0,
    max: 63_072_000,
  }),
  http3: oneOf({
    name: 'ROLLCALL_QUIC',
    about: 'Serve HTTP/3, which also needs UDP port 443',
    fallback: 'off',
    words: ['on', 'off'],
  }),
  clientCa: parsed<string | undefined>({
    name: 'ROLLCALL_CLIENT_CA',
    about: "The CA whose client certificate every public HTTP request needs, as for a CDN's origin pulls",
    fallback: undefined,
    allowed: "certificates in PEM format, including the CA's root; use ROLLCALL_CLIENT_CA_FILE for a path",
    secret: true,
    parse: parseClientCa,
  }),
  httpsSecret: parsed<Buffer | undefined>({
    name: 'ROLLCALL_HTTPS_SECRET',
    about:
      'The secret that all balancers share, from which the ACME account and the local CA are derived; generated when unset',
    fallback: undefined,
    allowed: `${SECRET_BYTES_MIN} bytes or more in base64`,
    secret: true,
    parse: parseSecret,
  }),
  httpsOldSecret: parsed<Buffer | undefined>({
    name: 'ROLLCALL_HTTPS_OLD_SECRET',
    about: 'A secret to retire: its ACME account is deactivated and all automatic certificates are replaced',
    fallback: undefined,
    allowed: `${SECRET_BYTES_MIN} bytes or more in base64`,
    secret: true,
    parse: parseSecret,
  }),
  acmeDirectory: parsed<string | undefined>({
    name: 'ROLLCALL_ACME_DIRECTORY',
    about: "The URL of the CA's ACME directory; Let's Encrypt when unset",
    fallback: undefined,
    allowed: 'a URL that begins with https://',
    parse: (text) => (URL.canParse(text) && new URL(text).protocol === 'https:' ? text : undefined),
  }),
  acmeDns: oneOf({
    name: 'ROLLCALL_ACME_DNS',
    about: 'Serve DNS-01 challenges on port 53, which wildcard certificates require',
    fallback: 'off',
    words: ['on', 'off'],
  }),
  acmeEmail: parsed<string | undefined>({
    name: 'ROLLCALL_ACME_EMAIL',
    about: 'The contact address of the ACME account; Google Trust Services requires one',
    fallback: undefined,
    allowed: 'an email address',
    parse: (text) => (/^[^\s@,?]+@[^\s@,?]+$/.test(text) ? text : undefined),
  }),
  acmeCa: parsed<string | undefined>({
    name: 'ROLLCALL_ACME_CA',
    about: 'The root certificate to trust when connecting to a private CA',
    fallback: undefined,
    allowed:
      'a certificate in PEM format, beginning with "-----BEGIN CERTIFICATE-----"; use ROLLCALL_ACME_CA_FILE for a path',
    secret: true,
    parse: (text) =>
      /^-----BEGIN CERTIFICATE-----\s.*-----END CERTIFICATE-----\s*$/s.test(text) ? text : undefined,
  }),
  acmeBinding: parsed<ExternalAccount | undefined>({
    name: 'ROLLCALL_ACME_EAB',
    about: 'The external account binding that CAs such as ZeroSSL and Google Trust Services require',
    fallback: undefined,
    allowed: 'the key ID and the HMAC key from your CA, as ID:KEY',
    secret: true,
    parse: parseExternalAccount,
  }),
};

function parseSecret(text: string): Buffer | undefined {
  const secret = Buffer.from(text, 'base64');
  const isWhole = /^[A-Za-z0-9+/_-]+=*$/.test(text) && secret.length >= SECRET_BYTES_MIN;
  return isWhole ? secret : undefined;
}

function parseExternalAccount(text: string): ExternalAccount | undefined {
  const [, keyId, hmacKey] = /^([^\s:]+):([A-Za-z0-9_+/-]+=*)$/.exec(text) ?? [];
  return keyId !== undefined && hmacKey !== undefined ? { keyId, hmacKey } : undefined;
}
