import { lookup } from 'node:dns/promises';
import { type Endpoint, formatEndpoint, parseEndpoint } from './endpoint.ts';
import { MembershipError } from './errors.ts';

/** An endpoint to join: an IP address, or a DNS name that resolves to any number of addresses. */
export type Seed = Endpoint;

/** Like `parseEndpoint`, but throws `SEED_INVALID`. */
export function parseSeed(text: string, defaultPort: number): Seed {
  const seed = parseEndpoint(text, defaultPort);
  if (seed) return seed;
  throw new MembershipError('SEED_INVALID', `The seed ${JSON.stringify(text)} is not an address`);
}

/** Resolves the seeds to addresses for `join`, omitting seeds that do not resolve within `limitMs`. */
export async function resolveSeeds(seeds: readonly Seed[], limitMs: number): Promise<string[]> {
  const resolved = await Promise.all(seeds.map((seed) => resolveSeed(seed, limitMs)));
  return [...new Set(resolved.flat())];
}

async function resolveSeed({ host, port }: Seed, limitMs: number): Promise<string[]> {
  // Without a DNS server, a lookup takes 10 s and more to fail, and cannot be interrupted.
  const limit = new Promise<[]>((resolve) => {
    setTimeout(resolve, limitMs, []).unref();
  });
  const found = await Promise.race([lookup(host, { all: true, verbatim: true }).catch(() => []), limit]);
  return found.map(({ address }) => formatEndpoint(address, port));
}
