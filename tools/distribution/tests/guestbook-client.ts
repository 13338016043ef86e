import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';

/** The pause between two writes. Each costs Django a database connection. */
const PAUSE_MS = 250;
const TIMEOUT_MS = 60_000;

/** Writes to the Django example over HTTPS, and accounts for every request. */
export class GuestbookClient {
  /** The IDs of the entries that the app has confirmed. */
  readonly acknowledged: number[] = [];
  readonly #port: number;
  readonly #host: string;
  readonly #failures: string[] = [];
  #writing: Promise<void> | undefined;
  #isStopped = false;

  constructor(port: number, host: string) {
    this.#port = port;
    this.#host = host;
  }

  async read(): Promise<{ title: string; entries: string[]; issuer: string; fingerprint: string }> {
    const { body, issuer, fingerprint } = await this.#send('GET');
    return { ...JSON.parse(body), issuer, fingerprint };
  }

  start(): void {
    this.#writing = this.#write();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#writing;
  }

  /** The status and body, or the error, of each failed write since the last call. */
  takeFailures(): string[] {
    return this.#failures.splice(0);
  }

  async #write(): Promise<void> {
    while (!this.#isStopped) {
      try {
        const { status, body } = await this.#send('POST', 'text=Hello');
        if (status === 201) this.acknowledged.push(JSON.parse(body).id);
        else this.#failures.push(`${status} ${body}`);
      } catch (error) {
        this.#failures.push(String(error));
      }
      await sleep(PAUSE_MS);
    }
  }

  /** The test CA's root is new for each run, so the certificate is identified by its issuer instead. */
  #send(
    method: string,
    body?: string,
  ): Promise<{ status: number; body: string; issuer: string; fingerprint: string }> {
    const headers = { host: this.#host, 'content-type': 'application/x-www-form-urlencoded' };
    const options = { host: '127.0.0.1', port: this.#port, servername: this.#host, method, headers };
    return new Promise((resolve, reject) => {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const outgoing = request(
        { ...options, agent: false, rejectUnauthorized: false, signal },
        (response) => {
          const { issuer, fingerprint } = (response.socket as TLSSocket).getPeerCertificate();
          text(response).then(
            (all) =>
              resolve({
                status: response.statusCode ?? 0,
                body: all,
                issuer: String(issuer.CN),
                fingerprint,
              }),
            reject,
          );
        },
      );
      outgoing.on('error', reject).end(body);
    });
  }
}
