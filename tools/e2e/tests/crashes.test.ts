import { type ClusterNode, until } from '@rollcall/testkit';
import { describe, expect, it } from 'vitest';
import { clusterOf, untilInService } from './cluster.ts';

const running = clusterOf('crashes', async (cluster) => {
  const [ha, s1, s2] = await Promise.all([cluster.balancer(), cluster.web('s1'), cluster.web('s2')]);
  await untilInService(ha, ['s1', 's2']);
  return { ha, s1, s2 };
});

/** Kills a process and waits until s6 has restarted it. */
async function killAndWait(node: ClusterNode, service: string): Promise<void> {
  const before = await node.killService(service);
  await until(`${service} on ${node.name} to come back`, () => node.pidOf(service), {
    accept: (pid) => pid > 0 && pid !== before,
  });
}

/** Waits until a node sees all members alive. */
async function untilAllAlive(node: ClusterNode): Promise<void> {
  const expected = ['ha alive', 's1 alive', 's2 alive'];
  await until(
    `all members alive for ${node.name}`,
    async () => (await node.status())?.members.map(({ name, status }) => `${name} ${status}`) ?? [],
    { accept: (members) => expected.every((member) => members.includes(member)) },
  );
}

describe.each([
  ['ha', 'haproxy'],
  ['ha', 'handler'],
  ['ha', 'serf'],
  ['s1', 'app'],
  ['s1', 'handler'],
  ['s1', 'serf'],
] as const)('%s: kill -9 of %s', (name, service) => {
  it('is restarted, and the cluster is as before', async () => {
    const { ha, s1, s2 } = running();
    const node = name === 'ha' ? ha : s1;
    const instance = (await node.status())?.boot;

    await killAndWait(node, service);

    for (const each of [ha, s1, s2]) await untilAllAlive(each);
    await untilInService(ha, ['s1', 's2']);
    expect((await node.status())?.boot).toBe(instance);
  });
});

describe('a service that keeps crashing', () => {
  it("backs off and is the node's problem, while all other processes and nodes run on", async () => {
    const { cluster, ha } = running();
    const crashing = await cluster.web('crashing', { env: { ROLLCALL_COMMAND: 'false' } });

    await until('the app of "crashing" to back off', async () => {
      const { services = [], problem } = (await crashing.status()) ?? {};
      const service = (name: string) => services.find((each) => each.name === name);
      expect(service('app')).toMatchObject({ held: true });
      expect(problem).toMatch(/app/);
      expect(['serf', 'handler'].map(service)).toMatchObject([{ up: true }, { up: true }]);
      return true;
    });

    await untilInService(ha, ['s1', 's2']);
    expect(await crashing.container.stop()).toBe(0);
  });
});
