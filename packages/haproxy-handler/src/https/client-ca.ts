/* ROLLCALL_CLIENT_CA: public requests need a client certificate, such as the one that a CDN presents to its origin. */
import { X509Certificate } from 'node:crypto';
import { BalancerError } from '../errors.ts';

const BEGIN = '-----BEGIN CERTIFICATE-----';

/**
 * Returns only the certificates of a PEM text, in the form that HAProxy reads. Returns undefined if one is damaged, or if none
 * is a root, because OpenSSL would then reject every client.
 */
export function parseClientCa(text: string): string | undefined {
  const certificates = text.split(BEGIN).slice(1).map(parseCertificate);
  if (!certificates.every((each) => each !== undefined)) return undefined;
  return certificates.some(({ subject, issuer }) => subject === issuer) ? certificates.join('') : undefined;
}

function parseCertificate(block: string): X509Certificate | undefined {
  const [, base64 = ''] = /^([^-]*)-----END CERTIFICATE-----/.exec(block) ?? [];
  try {
    return new X509Certificate(Buffer.from(base64, 'base64'));
  } catch {
    return undefined;
  }
}

/** Throws `BalancerError` CLIENT_CA_UNUSED for a configuration that would serve clients without a certificate. */
export function requireClientCertificateRules(configuration: string, templateFile: string): void {
  if (/^[^#\n]*\bssl_c_used\b/m.test(configuration)) return;
  throw new BalancerError(
    'CLIENT_CA_UNUSED',
    `ROLLCALL_CLIENT_CA is set, but ${templateFile} has no rule that requires a client certificate`,
  );
}
