import { type Balancer, type ClusterNode, until } from '@rollcall/testkit';
import { untilInService } from './cluster.ts';

/** Waits until a balancer and its nodes all see each other, and every node is in service. */
export async function untilRecovered(balancer: Balancer, nodes: readonly ClusterNode[]): Promise<void> {
  const all = [balancer, ...nodes];
  for (const node of all) await untilSeen(node, all, 'alive');
  await untilInService(
    balancer,
    nodes.map(({ name }) => name),
  );
}

/** Waits until a node sees each of the others with this status. */
export async function untilSeen(
  node: ClusterNode,
  others: readonly ClusterNode[],
  status: 'alive' | 'failed',
): Promise<void> {
  const names = others.map(({ name }) => name);
  await until(`${names.join(', ')} ${status} for ${node.name}`, () => node.status(), {
    accept: (seen) =>
      names.every((name) => seen?.members.some((member) => member.name === name && member.status === status)),
  });
}

/** All unexpected exits of services that the nodes have logged. */
export async function serviceExits(nodes: readonly ClusterNode[]): Promise<string[]> {
  const logs = await Promise.all(nodes.map(({ container }) => container.logs()));
  return logs.flatMap((log) =>
    log.split('\n').filter((line) => /(was killed by signal|exited with code) \d+/.test(line)),
  );
}
