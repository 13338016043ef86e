import { setTimeout as pause } from 'node:timers/promises';
import { rounded } from '@rollcall/churn';
import type { Attempts } from '../attempts.ts';
import type { Findings } from '../result.ts';
import { transfer } from './client.ts';
import { fromAfar } from './distant.ts';
import type { Site } from './sites.ts';

/** As many as the app has workers. */
const CLIENTS = 2;
/** In bytes per second. */
const UPLOAD_RATE = 25_000;
const DOWNLOAD_RATE = 1_500_000;

/** @param seconds how long each slow transfer takes */
export async function slowTable(
  sites: readonly Site[],
  seconds: number,
  attempts: Attempts,
): Promise<Findings['tables'][number]> {
  const rows = [];
  for (const [kind, run] of Object.entries({ uploads: upload, downloads: download })) {
    // Slow clients need little CPU, so all sites have them at once. Only the visitors take turns.
    const results = await Promise.all(
      sites.map((site, index) =>
        attempts.measure(`${site.name}: slow ${kind}`, async () => {
          const outcomes = Promise.allSettled(Array.from({ length: CLIENTS }, () => run(site, seconds)));
          await pause(seconds * (125 + 10 * index));
          const visitMs = await fromAfar(site, (address) => transfer(address, {}));
          return {
            visitMs,
            completed: (await outcomes).filter(({ status }) => status === 'fulfilled').length,
          };
        }),
      ),
    );
    rows.push(
      [`slow ${kind} completed, of ${CLIENTS}`, ...results.map((result) => result?.completed ?? '-')],
      [
        `a request during the ${kind}, ms`,
        ...results.map((result) => (result ? rounded(result.visitMs) : '-')),
      ],
    );
  }
  return {
    title: 'Slow clients',
    columns: ['', ...sites.map(({ name }) => name)],
    rows,
    note:
      `${CLIENTS} clients upload at ${UPLOAD_RATE / 1e3} kB/s, or download at ${DOWNLOAD_RATE / 1e6} MB/s, for ${seconds} s. Meanwhile, another ` +
      'client sends one request through the relay. gunicorn kills a worker that a request occupies for 30 s. nginx buffers by default; ' +
      'Traefik and Caddy run without their optional buffering.',
  };
}

function upload(site: Site, seconds: number): Promise<number> {
  async function* chunks() {
    for (let second = 0; second < seconds; second += 1) {
      yield Buffer.alloc(UPLOAD_RATE);
      await pause(1_000);
    }
  }
  return transfer(site, { body: { bytes: seconds * UPLOAD_RATE, chunks: chunks() } });
}

function download(site: Site, seconds: number): Promise<number> {
  let dueAt = performance.now();
  const onChunk = ({ length }: Buffer) => {
    dueAt += (1_000 * length) / DOWNLOAD_RATE;
    return pause(Math.max(0, dueAt - performance.now()));
  };
  return transfer(site, { path: `/?${Math.ceil((seconds * DOWNLOAD_RATE) / 1e6)}`, onChunk });
}
