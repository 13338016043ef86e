import { connect, type SecureClientSessionOptions } from 'node:http2';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import type { Balancer } from '@rollcall/testkit';

const TIMEOUT_MS = 60_000;

export interface SecureResponse {
  readonly status: number;
  readonly text: string;
  /** The serial number of the certificate. */
  readonly serial: string;
  readonly issuer: string;
}

/** Sends an HTTP/2 request on a new connection, without verifying the certificate. */
export async function requestSecurely(
  ha: Balancer,
  host: string,
  options: SecureClientSessionOptions = {},
): Promise<SecureResponse> {
  const session = connect(`https://127.0.0.1:${ha.container.port(443)}`, {
    servername: host,
    rejectUnauthorized: false,
    ...options,
  });
  try {
    return await new Promise((resolve, reject) => {
      session.setTimeout(TIMEOUT_MS, () => reject(new Error(`no response within ${TIMEOUT_MS} ms`)));
      session.on('error', reject);
      session.on('close', () => reject(new Error('the connection closed before the response was complete')));
      // A session that is closing has no socket to read the certificate from.
      let certificate: Partial<PeerCertificate> | null = null;
      session.on('connect', (_, socket) => {
        certificate = (socket as TLSSocket).getPeerCertificate();
      });
      const stream = session.request({ ':path': '/', ':authority': host });
      let status = 0;
      let text = '';
      stream.setEncoding('utf8');
      stream.on('response', (headers) => {
        status = headers[':status'] ?? 0;
      });
      stream.on('data', (chunk: string) => {
        text += chunk;
      });
      stream.on('error', reject);
      // An aborted stream also emits `end`, but has an error code by then.
      stream.on('end', () => {
        if (status === 0 || stream.rstCode) return;
        resolve({
          status,
          text,
          serial: certificate?.serialNumber ?? '',
          issuer: String(certificate?.issuer?.CN),
        });
      });
      stream.on('close', () => reject(new Error('the stream closed before the response was complete')));
    });
  } finally {
    session.destroy();
  }
}
