import type { Server } from '../server.ts';

/**
 * Reduces each backend's weights to the smallest integers with the same ratios, so equal weights become 1.
 *
 * HAProxy distributes requests in rounds of 16 times the sum of the weights. If several servers return during
 * a round, some may get nothing until the next. With weights of 100, that is hundreds of requests.
 */
export function withSmallestWeights<S extends Server>(servers: readonly S[]): S[] {
  const divisors = new Map<string, number>();
  for (const { backend, weight } of servers) {
    const divisor = divisors.get(backend) ?? 0;
    if (weight !== divisor) divisors.set(backend, greatestCommonDivisor(weight, divisor));
  }
  return servers.map((server) => withWeight(server, server.weight / (divisors.get(server.backend) ?? 1)));
}

/** The latest copy of each server. A server that has not changed is the same object as before, and so is its copy. */
const copies = new WeakMap<Server, Server>();

function withWeight<S extends Server>(server: S, weight: number): S {
  const known = copies.get(server);
  if (known?.weight === weight) return known as S;
  const copy = { ...server, weight };
  copies.set(server, copy);
  return copy;
}

function greatestCommonDivisor(one: number, other: number): number {
  return other === 0 ? one : greatestCommonDivisor(other, one % other);
}
