import { median, rounded } from '@rollcall/churn';
import type { Attempts } from '../attempts.ts';
import { SlowLink } from '../link/slow-link.ts';
import type { Findings } from '../result.ts';
import { type Address, type Transfer, transfer } from './client.ts';
import type { Site } from './sites.ts';

const ROUND_TRIP_MS = 100;
/** Noise does not matter in a measurement that takes this long, so it is not repeated. */
const REPEAT_BELOW_MS = 5_000;

export interface DistantOptions {
  readonly megabytes: number;
  readonly rounds: number;
}

/** Runs a measurement through a relay that delays both directions. */
export async function fromAfar(
  site: Address,
  measure: (address: Address) => Promise<number>,
): Promise<number> {
  const link = await SlowLink.open(site.port, ROUND_TRIP_MS);
  return await measure({ host: site.host, port: link.port }).finally(() => link.close());
}

export async function distantTable(
  sites: readonly Site[],
  { megabytes, rounds }: DistantOptions,
  attempts: Attempts,
): Promise<Findings['tables'][number]> {
  const upload = Buffer.alloc(megabytes * 1e6);
  const kinds = [
    { name: `${megabytes} MB upload`, measure: transfer, body: { bytes: upload.length, chunks: [upload] } },
    { name: `${megabytes} MB download`, measure: transfer, path: `/?${megabytes}` },
    { name: 'event delay', measure: eventDelay, path: '/events' },
  ];
  const rows = [];
  for (const { name, measure, ...request } of kinds) {
    for (const protocol of ['HTTP/1.1', 'HTTP/2'] as const) {
      const what = `${name}, ${protocol}`;
      const cells = await inTurns(sites, rounds, (site) =>
        attempts.measure(`${site.name}: ${what}`, () =>
          fromAfar(site, (address) => measure(address, { ...request, protocol })),
        ),
      );
      rows.push([what, ...cells]);
    }
  }
  return {
    title: `A round trip of ${ROUND_TRIP_MS} ms, in ms`,
    columns: ['', ...sites.map(({ name }) => name)],
    rows,
    note:
      `Medians of ${rounds} alternating rounds; a transfer over ${REPEAT_BELOW_MS / 1_000} s runs once. Transfers include the TLS handshake, and ` +
      "a server-sent event needs half a round trip. A relay adds the delay, so TCP's own handshake and slow start do not count.",
  };
}

/** Returns each site's median. The sites take turns, so that a slow phase of the machine affects all of them. */
async function inTurns(
  sites: readonly Site[],
  rounds: number,
  measure: (site: Site) => Promise<number | undefined>,
) {
  const all = sites.map((site) => ({ site, times: [] as number[] }));
  for (let round = 0; round < rounds; round += 1) {
    for (const { site, times } of all) {
      if (times.some((ms) => ms > REPEAT_BELOW_MS)) continue;
      const ms = await measure(site);
      if (ms !== undefined) times.push(ms);
    }
  }
  return all.map(({ times }) => (times.length > 0 ? rounded(median(times)) : '-'));
}

/** The app shares this machine's clock. */
async function eventDelay(address: Address, request: Transfer): Promise<number> {
  const delays: number[] = [];
  const onChunk = (chunk: Buffer) => {
    for (const [, sentAt] of String(chunk).matchAll(/data: (\S+)\n/g))
      delays.push(Date.now() - Number(sentAt));
  };
  await transfer(address, { ...request, onChunk });
  return median(delays);
}
