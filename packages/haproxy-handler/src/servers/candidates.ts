import {
  type BackendTags,
  isBackend,
  type Member,
  routesOf,
  type Tags,
  type View,
} from '@rollcall/membership';
import { backendFor, endpoint, type RegisteredServer } from '../server.ts';
import type { IsUp } from './reachability.ts';
import { isAddressReused } from './reused-addresses.ts';

/** A member that is alive and has an app. */
export interface Candidate {
  readonly name: string;
  readonly address: string;
  readonly tags: BackendTags;
  /** The app's `address:port`. */
  readonly endpoint: string;
}

/** A rejected member. The reason is worded to follow its name. */
export interface RefusedNode {
  readonly name: string;
  readonly reason: string;
  /** The conflict is with a removed node or its successor, and ends when the cluster notices the removal. */
  readonly isAddressReused?: true;
}

/** This balancer. A member that announces one of its ports is rejected, because requests would loop. */
export interface Self {
  readonly name: string;
  readonly ports: readonly number[];
}

/** Returns the members that are eligible for a server, at most one per endpoint. */
export function candidatesOf(
  { members }: View,
  previous: readonly RegisteredServer[],
  self: Self,
  isUp: IsUp,
): {
  candidates: readonly Candidate[];
  byEndpoint: ReadonlyMap<string, Candidate>;
  rejected: RefusedNode[];
} {
  const rejected: RefusedNode[] = [];
  const ownAddress = members.find(({ name }) => name === self.name)?.address;
  const byEndpoint = new Map<string, Candidate>();
  const contested = new Map<string, Candidate[]>();
  for (const member of members) {
    if (member.status !== 'alive') continue;
    if ('refused' in member) {
      rejected.push({ name: member.name, reason: member.refused });
      continue;
    }
    const candidate = candidateOf(member);
    if (!candidate) continue;
    const { name, endpoint } = candidate;
    const holder = byEndpoint.get(endpoint);
    if (isOwnPort(candidate, ownAddress, self.ports))
      rejected.push({ name, reason: `${endpoint} is one of the balancer's own ports` });
    else if (holder) contested.set(endpoint, [...(contested.get(endpoint) ?? [holder]), candidate]);
    else byEndpoint.set(endpoint, candidate);
  }
  for (const [endpoint, rivals] of contested) {
    const [holder, ...others] = rivals.sort(byPrecedence(previous, isUp));
    if (!holder) continue;
    byEndpoint.set(endpoint, holder);
    for (const { name, address, tags } of others) {
      const isReused = isAddressReused({ ...tags, address }, { ...holder.tags, address: holder.address });
      rejected.push({
        name,
        reason: `${endpoint} belongs to ${holder.name}`,
        ...(isReused && { isAddressReused: true }),
      });
    }
  }
  return { candidates: [...byEndpoint.values()], byEndpoint, rejected };
}

/** Cached by identity, because an unchanged member is the same object in every view. */
const candidateByMember = new WeakMap<Member, Candidate>();

function candidateOf(member: Member & { readonly tags: Tags }): Candidate | undefined {
  const before = candidateByMember.get(member);
  if (before) return before;
  const { name, address, tags } = member;
  if (!isBackend(tags)) return undefined;
  const candidate = { name, address, tags, endpoint: endpoint({ address, port: tags.port }) };
  candidateByMember.set(member, candidate);
  return candidate;
}

/**
 * Ranks members that announce the same endpoint. The current holder wins unless it is down, as after a kill
 * that the cluster has not noticed. Ready members come next. Ties are broken by name, so all balancers agree.
 */
function byPrecedence(
  previous: readonly RegisteredServer[],
  isUp: IsUp,
): (a: Candidate, b: Candidate) => number {
  const known = new Map(previous.map((server) => [server.name, server]));
  const since = ({ name, address, tags }: Candidate) => {
    const server = known.get(name);
    const isSame = server?.boot === tags.boot && server.address === address && server.port === tags.port;
    return isSame ? server.since : Number.MAX_SAFE_INTEGER;
  };
  const isReady = ({ tags }: Candidate) => Number(tags.state === 'ready');
  const isDown = ({ name, tags }: Candidate) =>
    Number(isUp({ backend: backendFor(tags.service, routesOf(tags)), name }) === false);
  return (a, b) =>
    isDown(a) - isDown(b) || since(a) - since(b) || isReady(b) - isReady(a) || (a.name < b.name ? -1 : 1);
}

function isOwnPort(
  { address, tags }: Candidate,
  ownAddress: string | undefined,
  ports: readonly number[],
): boolean {
  const isHere = address === ownAddress || address === '::1' || address.startsWith('127.');
  return isHere && ports.includes(tags.port);
}
