import type { Balancer, Cluster, TestContainer } from '@rollcall/testkit';
import { naiveBalancer, naiveConfig, naiveNode, serversIn } from './naive.ts';

/** A way to have a balancer follow its nodes. All run the same demo app, from the same image. */
export interface Way {
  readonly name: string;
  balancer(cluster: Cluster): Promise<Balancer>;
  /** As `docker run`: resolves when the container has started, not when it serves. */
  node(cluster: Cluster, name: string): Promise<TestContainer>;
  /** The nodes that the balancer sends requests to, sorted; absent where it cannot be asked. */
  servers?(balancer: Balancer): Promise<string[]>;
}

/** This project. */
export const rollcall: Way = {
  name: 'Rollcall',
  balancer: (cluster) => cluster.balancer(),
  node: async (cluster, name) => (await cluster.web(name)).container,
  servers: async (balancer) =>
    (await balancer.stats()).flatMap(({ server, status }) => (status.startsWith('UP') ? server : [])).sort(),
};

/** A script on each membership event that writes haproxy.cfg and restarts HAProxy. */
export const naive: Way = {
  name: 'render and restart',
  balancer: async (cluster) => cluster.balancer('ha', await naiveBalancer('follow-members')),
  node: async (cluster, name) => (await cluster.web(name, await naiveNode())).container,
  servers: async (balancer) => serversIn(await naiveConfig(balancer)),
};
