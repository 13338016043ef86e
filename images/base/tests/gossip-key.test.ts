import { generateGossipKey } from '@rollcall/membership';
import { Stage, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open('gossip-key');
});
afterAll(() => stage.close());

const problemOf = async (node: TestContainer): Promise<string | undefined> =>
  JSON.parse((await node.readFile('/run/rollcall/status.json')) ?? '{}').problem;

it('different gossip keys are logged on both sides, and are the problem in the status of the node outside', async () => {
  const network = await stage.network('keys');
  const start = (hostname: string, key: string) =>
    stage.run({
      image: 'rollcall/base',
      network,
      hostname,
      aliases: [hostname],
      env: { ROLLCALL_JOIN: 'inside', ROLLCALL_GOSSIP_KEY: key },
    });
  const inside = await start('inside', generateGossipKey());
  const [other, none] = await Promise.all([start('other', generateGossipKey()), start('none', '')]);
  const at = `the node at ${inside.address}`;
  for (const [node, difference] of [
    [other, 'has a different gossip key'],
    [none, 'has a gossip key, but this node has none'],
  ] as const) {
    const problem = await until('the problem', () => problemOf(node), {
      accept: (text) => text?.includes('gossip key') === true,
    });
    expect(problem).toContain(`${at} ${difference}`);
    await until('the problem in the log', async () => (await node.logs()).includes(`"msg":"${problem}"`));
  }
  // The inside node is its own only seed, so it detects the mismatch only when others try to join.
  await until('a warning about each', async () => {
    const logs = await inside.logs();
    return (
      logs.includes(`the node at ${other.address} has a different gossip key`) &&
      logs.includes(`the node at ${none.address} has no gossip key, but this node has one`)
    );
  });
  expect(await problemOf(inside)).toBeUndefined();
});
