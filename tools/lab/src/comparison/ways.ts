import type { Balancer, Cluster, TestContainer } from '@rollcall/testkit';
import { naiveBalancer, naiveConfig, naiveNode, serversIn } from './naive.ts';

/** A service discovery setup to compare. All setups run the same demo app from the same image. */
export interface Way {
  readonly name: string;
  balancer(cluster: Cluster): Promise<Balancer>;
  /** Starts a node. It resolves when the container has started, without waiting for readiness. */
  node(cluster: Cluster, name: string): Promise<TestContainer>;
  /** Returns the sorted names of the nodes in rotation. Omitted if the balancer cannot report them. */
  servers?(balancer: Balancer): Promise<string[]>;
}

export const rollcall: Way = {
  name: 'Rollcall',
  balancer: (cluster) => cluster.balancer(),
  node: async (cluster, name) => (await cluster.web(name)).container,
  servers: async (balancer) =>
    (await balancer.stats()).flatMap(({ server, status }) => (status.startsWith('UP') ? server : [])).sort(),
};

/** Rewrites haproxy.cfg and restarts HAProxy on every membership event. */
export const naive: Way = {
  name: 'render and restart',
  balancer: async (cluster) => cluster.balancer('ha', await naiveBalancer('follow-members')),
  node: async (cluster, name) => (await cluster.web(name, await naiveNode())).container,
  servers: async (balancer) => serversIn(await naiveConfig(balancer)),
};
