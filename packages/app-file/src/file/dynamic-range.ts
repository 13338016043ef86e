import { isIPv4 } from 'node:net';
import type { NetworkDefinition } from '@rollcall/deploy';

type Pool = NonNullable<NetworkDefinition['pools']>[number];

/** A smaller range could run out during a deploy. */
const PREFIX_MAX = 28;

const toNumber = (address: string) => address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
const toAddress = (number: number) => [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');

/**
 * Limits the dynamic addresses of an IPv4 subnet to its largest block without a static one. Docker would give the
 * address of a stopped container to the next one that starts: https://github.com/docker/compose/issues/11899
 */
export function withDynamicRange(pool: Pool, staticAddresses: readonly string[]): Pool {
  const [, base = '', bits] = /^(.+)\/(\d+)$/.exec(pool.subnet ?? '') ?? [];
  if (pool.range !== undefined || !isIPv4(base)) return pool;
  const total = 2 ** (32 - Number(bits));
  const first = toNumber(base) - (toNumber(base) % total);
  const taken = staticAddresses.filter(isIPv4).map(toNumber);
  const isFree = (start: number, size: number) => taken.every((each) => each < start || each >= start + size);
  if (isFree(first, total)) return pool;
  for (let prefix = Number(bits) + 1; prefix <= PREFIX_MAX; prefix += 1) {
    const size = 2 ** (32 - prefix);
    for (let start = first + total - size; start >= first; start -= size) {
      // The gateway would otherwise move into the range.
      if (isFree(start, size))
        return { gateway: toAddress(first + 1), ...pool, range: `${toAddress(start)}/${prefix}` };
    }
  }
  return pool;
}
