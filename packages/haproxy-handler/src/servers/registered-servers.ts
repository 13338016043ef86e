import { type Member, routesOf, type View } from '@rollcall/membership';
import { backendFor, endpoint, type Mode, type RegisteredServer } from '../server.ts';
import { byBackend } from './by-backend.ts';
import { type Candidate, candidatesOf, type RefusedNode, type Self } from './candidates.ts';
import type { Drains } from './drains.ts';
import { judgeFailed, mayServe } from './failed-nodes.ts';
import { byName, matchByName } from './match-by-name.ts';
import type { IsUp } from './reachability.ts';

export interface RegistrationInput {
  readonly previous: readonly RegisteredServer[];
  /** If the view is missing or empty, no server is removed. */
  readonly view: View | undefined;
  readonly isUp: IsUp;
  /** Whether HAProxy's health check results are current. Only current results can remove a failed node. */
  readonly isFresh: boolean;
  /** The result of `drainsInForce`. */
  readonly drains: Drains;
  /** A `steadyNow` timestamp. */
  readonly now: number;
  readonly failedGraceMs: number;
  readonly self: Self;
}

/** The nodes that have a server. */
export interface Registration {
  /** Sorted by name. */
  readonly servers: readonly RegisteredServer[];
  readonly rejected: readonly RefusedNode[];
  /** Nodes that lost their server, and the reason. */
  readonly removed: readonly { readonly name: string; readonly cause: string }[];
}

const DRAINING = 'reports that it is draining';
const DRAIN_REQUESTED = 'requested a drain';

/** Whether a server is out of rotation only because of a drain, so that its app still runs. */
export function isDrained({ cause, failedSince }: RegisteredServer): boolean {
  return failedSince === undefined && (cause === DRAINING || cause === DRAIN_REQUESTED);
}

type Verdict =
  | { readonly keep: RegisteredServer }
  | { readonly failed: string }
  | { readonly remove: string };

/**
 * Decides which nodes have a server, and in which mode, from the previous servers, the members, and which servers are
 * up. Pure; the order of the members' changes does not matter.
 */
export function registerServers(input: RegistrationInput): Registration {
  const { previous, view, drains, now, isUp } = input;
  if (!view || view.members.length === 0) {
    return { servers: previous.map((server) => withDrain(server, drains)), rejected: [], removed: [] };
  }
  const { candidates, byEndpoint, rejected } = candidatesOf(view, previous, input.self, isUp);

  // Built lazily, because only servers that are no longer candidates need it, and usually there are none.
  let members: ReadonlyMap<string, Member> | undefined;
  const memberOf = (name: string) => {
    members ??= new Map(view.members.map((member) => [member.name, member]));
    return members.get(name);
  };

  const alive: RegisteredServer[] = [];
  const failed: RegisteredServer[] = [];
  const removed: { name: string; cause: string }[] = [];
  const { pairs, unmatched } = matchByName(previous, candidates);
  for (const [server, candidate] of pairs) {
    const verdict = candidate
      ? judgeCandidate(server, candidate, now, drains)
      : judgeOther(server, memberOf(server.name));
    if ('keep' in verdict) alive.push(verdict.keep);
    else if ('remove' in verdict) removed.push({ name: server.name, cause: verdict.remove });
    else {
      const successor = byEndpoint.get(endpoint(server));
      if (successor && successor.name !== server.name) {
        const cause = `${verdict.failed}, and ${successor.name} now has its address`;
        removed.push({ name: server.name, cause });
        continue;
      }
      const failedSince = server.failedSince ?? now;
      failed.push(withDrain({ ...server, cause: verdict.failed, failedSince }, drains));
    }
  }
  for (const candidate of unmatched) {
    if (candidate.tags.state === 'ready') alive.push(serverOf(candidate, now, drains));
  }
  // If most nodes appear to have failed, this balancer is probably the one that is partitioned.
  const isMassFailure = failed.length > (failed.length + alive.length) / 2;
  const served = new Set<string>();
  for (const server of alive) {
    if (!served.has(server.backend) && mayServe(server, isUp)) served.add(server.backend);
  }
  const aliveByBackend = byBackend(alive);
  const failedByBackend = byBackend(failed);
  const starting = new Set(
    candidates.filter(({ tags }) => tags.state === 'starting').map(({ name }) => name),
  );
  const servers: RegisteredServer[] = [];
  for (const backend of new Set([...aliveByBackend.keys(), ...failedByBackend.keys()])) {
    const others = aliveByBackend.get(backend) ?? [];
    const some = failedByBackend.get(backend) ?? [];
    const isServedElsewhere = served.size > Number(served.has(backend));
    const judged = input.isFresh
      ? judgeFailed(some, others, { ...input, isMassFailure, isServedElsewhere })
      : { kept: some, removed: [] };
    servers.push(...failOpen([...others, ...judged.kept], starting, input));
    removed.push(...judged.removed);
  }
  servers.sort(byName);
  return { servers, rejected, removed };
}

/**
 * When a backend would have no server in rotation, nodes that only fail their own check stay: on a busy machine all
 * fail at once, and a slow app is better than none (AWS calls it fail-open, Envoy the panic threshold).
 */
function failOpen(
  servers: readonly RegisteredServer[],
  starting: ReadonlySet<string>,
  { drains, isUp }: RegistrationInput,
): RegisteredServer[] {
  if (servers.some((server) => mayServe(server, isUp))) return [...servers];
  return servers.map((server) => {
    const { name, boot } = server;
    const isUnhealthy = starting.has(name) && drains.get(name)?.boot !== boot;
    if (!isUnhealthy) return server;
    return { ...server, mode: 'ready', cause: 'is failing its health check, but so are all other nodes' };
  });
}

function judgeOther(server: RegisteredServer, member: Member | undefined): Verdict {
  // A node without a valid state may still serve.
  if (!member) return { failed: "is unknown to this node's Serf agent" };
  if ('refused' in member) return { failed: `has invalid tags: ${member.refused}` };
  switch (member.status) {
    case 'failed':
      return { failed: 'is not responding to the other nodes' };
    case 'leaving': {
      const { failedSince: _, ...alive } = server;
      return { keep: { ...alive, mode: 'maint', cause: 'is leaving' } };
    }
    case 'left':
      return { remove: 'has left' };
    case 'alive':
      return { remove: 'no longer runs an app' };
  }
}

function judgeCandidate(
  server: RegisteredServer,
  candidate: Candidate,
  now: number,
  drains: Drains,
): Verdict {
  const { tags } = candidate;
  if (tags.boot !== server.boot) {
    if (tags.state === 'ready') return { keep: serverOf(candidate, now, drains) };
    return { remove: 'was restarted and is not ready yet' };
  }
  const { mode, cause } = modeOf(candidate, drains);
  // Reuse the object of an unchanged server, so that later steps can compare by identity.
  const isUnchanged =
    candidateOfServer.get(server) === candidate && server.mode === mode && server.cause === cause;
  return { keep: isUnchanged ? server : serverOf(candidate, server.since, drains) };
}

/** The candidate that each server was built from. Unchanged candidates keep their object identity. */
const candidateOfServer = new WeakMap<RegisteredServer, Candidate>();

function serverOf(candidate: Candidate, since: number, drains: Drains): RegisteredServer {
  const { name, address, tags } = candidate;
  const { port, weight, boot, service, identityPort, settings, protocol, release, otherPorts } = tags;
  const routes = routesOf(tags);
  const server: RegisteredServer = {
    name,
    backend: backendFor(service, routes),
    service,
    routes,
    address,
    port,
    weight,
    boot,
    since,
    ...modeOf(candidate, drains),
    ...(identityPort !== undefined && { identityPort }),
    ...(settings !== undefined && { settings }),
    ...(protocol !== undefined && { protocol }),
    ...(release !== undefined && { release }),
    ...(otherPorts && { otherPorts }),
  };
  candidateOfServer.set(server, candidate);
  return server;
}

function modeOf({ name, tags }: Candidate, drains: Drains): { mode: Mode; cause: string } {
  if (tags.state === 'starting') return { mode: 'maint', cause: 'is failing its health check' };
  if (tags.state === 'draining') return { mode: 'maint', cause: DRAINING };
  if (drains.get(name)?.boot === tags.boot) return { mode: 'maint', cause: DRAIN_REQUESTED };
  return { mode: 'ready', cause: 'reports that it is ready' };
}

function withDrain(server: RegisteredServer, drains: Drains): RegisteredServer {
  if (drains.get(server.name)?.boot !== server.boot) return server;
  return { ...server, mode: 'maint', cause: DRAIN_REQUESTED };
}
