import { AMPLE_TIME, Stage, until } from '@rollcall/testkit';
import { afterEach, beforeAll, expect, it } from 'vitest';

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open('several-networks');
});
afterEach(() => stage.close());

const SEED = 'the-seed';

/** Starts a node in the engine's bridge and in a new network that has no other node yet. */
async function nodeInTwoNetworks(name: string) {
  const network = await stage.network(name);
  const env = { ...AMPLE_TIME, ROLLCALL_JOIN: SEED };
  const node = await stage.create({ image: 'rollcall/base', env });
  await stage.docker.getNetwork(network).connect({ Container: node.id });
  await node.start();
  await until('the node to wait', async () => (await node.logs()).includes('several networks'));
  return { node, network };
}

it('a node that starts first announces its address in the network of the later nodes', async () => {
  const { node, network } = await nodeInTwoNetworks('joined');
  await stage.run({
    image: 'rollcall/base',
    network,
    aliases: [SEED],
    env: { ROLLCALL_NODE: 'seed', ROLLCALL_JOIN: SEED },
  });
  await until('the seed to join', async () => (await node.logs()).includes('"member":"seed"'));
  const { Networks } = (await node.inspect()).NetworkSettings;
  const { advertise } = JSON.parse((await node.readFile('/run/rollcall/serf.json')) ?? '');
  expect(advertise).toBe(`${Networks[network]?.IPAddress}:7946`);
});

it('a node that waits for its seeds can be stopped at once', async () => {
  const { node } = await nodeInTwoNetworks('empty');
  expect(await node.stop()).toBe(0);
});
