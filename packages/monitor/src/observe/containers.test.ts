import { expect, it } from 'vitest';
import { ContainerWatch } from './containers.ts';
import type { ProbeResult } from './probe.ts';

function setUp(result: ProbeResult, servers: string[] = []) {
  const network = { names: ['own', 'db'], probes: 0, result };
  const watch = new ContainerWatch(
    {
      lookUp: async (name) => network.names.find((each) => each === name),
      probe: async () => {
        network.probes += 1;
        return network.result;
      },
    },
    'own',
  );
  const check = async () => (await watch.check([{ id: 'id', name: 'db', ports: [1] }], servers)).get('id');
  return { network, watch, check };
}

it.each<[ProbeResult, string[], number]>([
  ['greets', [], 1],
  ['closes', [], 10],
  ['fails', [], 60],
  ['hangs', [], 1],
  ['hangs', ['id'], 15],
])(
  'a port that %s, with the known servers %j, gets %d probes in 60 checks',
  async (result, servers, probes) => {
    const { network, check } = setUp(result, servers);
    for (let count = 0; count < 60; count += 1) await check();
    expect(network.probes).toBe(probes);
  },
);

it('notices a restart between two checks, and probes again', async () => {
  const { network, watch, check } = setUp('greets');
  await check();
  network.names.pop();
  await watch.sample();
  network.names.push('db');
  expect([await check(), await check()]).toMatchObject([
    { state: 'responding', hasExited: true },
    { hasExited: false },
  ]);
  expect(network.probes).toBe(2);
});

it('samples at most four times a second, also after a start', async () => {
  const { watch, check } = setUp('greets');
  await check();
  expect(await watch.sample()).toBeGreaterThanOrEqual(250);
});

it("blames no container while Docker's DNS is down", async () => {
  const { network, check } = setUp('closes');
  await check();
  network.names = [];
  expect(await check()).toMatchObject({ state: 'unknown', hasExited: false });
});

it('probes a frozen server at every check if it is known not to greet', async () => {
  const { network, check } = setUp('closes', ['id']);
  await check();
  network.result = 'hangs';
  for (let count = 0; count < 60; count += 1) await check();
  expect(network.probes).toBe(56);
});
