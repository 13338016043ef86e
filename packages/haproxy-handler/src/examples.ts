import type { BackendTags, Member, View } from '@rollcall/membership';
import type { CurrentServer } from './haproxy/state.ts';
import type { DesiredServer } from './reconciliation/plan.ts';
import { keyOf, type RegisteredServer, type Server, WEB } from './server.ts';
import type { Reachability } from './servers/node-connection.ts';
import type { ReachabilityOfNodes } from './servers/node-connections.ts';
import type { IsUp } from './servers/reachability.ts';

/** Members, servers and views for tests, with defaults. */
export const server = (name: string, more: Partial<Server> = {}): Server => ({
  name,
  backend: WEB,
  address: `10.0.0.${Number(name.slice(1)) || 1}`,
  port: 3000,
  weight: 100,
  mode: 'ready',
  ...more,
});

export const registered = (name: string, more: Partial<RegisteredServer> = {}): RegisteredServer => ({
  ...server(name),
  service: WEB,
  routes: [{ route: '/', since: 0 }],
  boot: 'b1',
  since: 0,
  cause: 'reports that it is ready',
  ...more,
});

export const desired = (name: string, more: Partial<DesiredServer> = {}): DesiredServer => ({
  ...server(name),
  isNewInstance: false,
  ...more,
});

export const current = (name: string, more: Partial<CurrentServer> = {}): CurrentServer => ({
  ...server(name),
  up: true,
  checked: true,
  inFlight: 0,
  requests: 0,
  ...more,
});

export const backend = (
  name: string,
  { status = 'alive', address = server(name).address, ...tags }: BackendOptions = {},
): Member => ({
  name,
  address,
  status,
  tags: {
    role: 'backend',
    boot: 'b1',
    service: 'web',
    port: 3000,
    state: 'ready',
    weight: 100,
    check: { by: 'tcp' },
    ...tags,
  },
});
type BackendOptions = Partial<Omit<BackendTags, 'role'> & Pick<Member, 'status' | 'address'>>;

export const balancerMember: Member = {
  name: 'ha',
  address: '10.0.0.100',
  status: 'alive',
  tags: { role: 'balancer', boot: 'b1' },
};

/** The view always includes the balancer itself. */
export const viewOf = (...members: Member[]): View => ({ members: [balancerMember, ...members] });

/** Servers in the form of `HaproxyState`. */
export const byKey = (servers: readonly CurrentServer[]) =>
  new Map(servers.map((each) => [keyOf(each), each]));

/** Whether servers are up, by `BACKEND/NAME`. */
export const upFrom =
  (found: Readonly<Record<string, boolean>>): IsUp =>
  (each) =>
    found[keyOf(each)];

/** All nodes are reachable, except for those that a test makes unreachable. */
export class TestReachability implements ReachabilityOfNodes {
  readonly unreachable = new Map<string, string>();
  readonly unknown = new Set<string>();
  readonly silent = new Set<string>();
  readonly hung = new Set<string>();

  follow(): void {}

  reportsBlockage(): boolean {
    return false;
  }

  of(node: string): Reachability {
    const why = this.unreachable.get(node);
    if (why !== undefined) return { state: 'unreachable', why };
    if (this.silent.has(node)) return { state: 'unreachable', why: 'does not respond', isSilent: true };
    if (this.hung.has(node)) return { state: 'hung', why: 'has stopped sending heartbeats' };
    return { state: this.unknown.has(node) ? 'unknown' : 'reachable' };
  }
}
