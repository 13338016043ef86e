import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Load } from '@rollcall/churn';
import { request, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Composition } from './composition.ts';
import { workspace } from './packed.ts';

const key = randomBytes(32).toString('base64');
let composition: Composition;
beforeAll(async () => {
  composition = await Composition.open('compose', { ROLLCALL_GOSSIP_KEY: key });
});
afterAll(() => composition?.close());

/** Sends requests during an action, none of which may be lost. */
async function underLoad(act: () => Promise<unknown>): Promise<void> {
  const load = await Load.start({ urls: [composition.url], rate: 40, seed: 1 });
  try {
    await until('requests to end', () => load.ledger.size >= 40);
    await act();
  } finally {
    await load.stop();
  }
  expect(load.ledger.harmed()).toEqual([]);
}

test('scaling the web nodes up and down loses no request', async () => {
  await composition.scale(1);
  await underLoad(async () => {
    await composition.scale(3);
    await composition.scale(1);
  });
});

test('the gossip key of the environment reaches the nodes', async () => {
  expect(await composition.exec('webapp', 'cat', '/run/rollcall/serf.json')).toContain(key);
});

test("the guide's internal route is open to members only", async () => {
  const guide = await readFile(join(workspace, 'docs/guides/other-setups/docker-compose-up.md'), 'utf8');
  const override = join(await composition.stage.directory(), 'compose.override.yaml');
  await writeFile(override, /^# compose\.override\.yaml\n[^`]+/m.exec(guide)?.[0] ?? '');
  await composition.compose('-f', override, 'up', '--detach', 'haproxy', 'stock');
  const url = `http://${await composition.compose('port', 'haproxy', '80')}`;
  // Until stock has joined, its host leads to the web nodes.
  await until(
    'an outside client to be rejected',
    () => request(url, { headers: { host: 'stock.internal' } }),
    {
      accept: ({ status }) => status === 403,
    },
  );
  const script =
    "fetch('http://stock.internal/').then((response) => response.json()).then(({ host }) => console.log(host))";
  const stock = (await composition.compose('-f', override, 'ps', '--quiet', 'stock')).slice(0, 12);
  await until('stock to respond to a member', () => composition.exec('webapp', 'node', '-e', script), {
    accept: (host) => host === stock,
  });
  await composition.compose('-f', override, 'rm', '--stop', '--force', 'stock');
});

test('`rollcall` knows the nodes by the names of their containers', async () => {
  const [drained = '', serving = ''] = await composition.scale(2);
  const name = await composition.containerOf(drained);
  await composition.rollcall('drain', name);
  const row = new RegExp(`^${name} \\(${drained}\\) +running, drained, Compose .* out of rotation`, 'm');
  await until('it to be shown as drained', () => composition.rollcall('ps'), {
    accept: (seen) => row.test(seen),
  });
  await composition.untilAnswering([serving]);
  await composition.rollcall('drain', name, '--undo', '--ready-limit', '600');
  await until('it to serve again', () => composition.rollcall('why', name), {
    accept: (seen) => seen.includes(`Now: ${name} is in rotation at every balancer.`),
  });
  expect(await composition.rollcall('logs', name, '--tail', 'all')).toContain('"msg":"drained"');
});

test('`rollcall` does not change the project behind the back of Compose', async () => {
  const project = composition.name;
  await expect(composition.rollcall('scale', '3')).rejects.toThrow(
    `docker compose -p ${project} up -d --scale`,
  );
  await expect(composition.rollcall('down')).rejects.toThrow(`docker compose -p ${project} down`);
});

test('`rollcall deploy --compose` replaces the nodes without losing a request', async () => {
  const old = await composition.scale(2);
  await underLoad(async () => {
    expect(await composition.deploy({ GREETING: 'two' })).toBe('webapp: 2 nodes, replaced');
  });
  const nodes = await composition.ids('webapp');
  expect(nodes).toHaveLength(2);
  expect(nodes.filter((node) => old.includes(node))).toEqual([]);
  expect(await composition.exec('webapp', 'printenv', 'GREETING')).toBe('two');
  // Compose finds nothing to do.
  expect(await composition.scale(2)).toEqual(nodes);
  expect(await composition.deploy({ GREETING: 'two' })).toBe('webapp: 2 nodes, already up to date');
  expect(await composition.ids('webapp')).toEqual(nodes);
});

test('`rollcall deploy --compose` keeps the old nodes when the new ones do not work', async () => {
  const old = await composition.scale(2);
  await underLoad(async () => {
    await expect(composition.deploy({ ROLLCALL_COMMAND: 'false' })).rejects.toThrow(
      'failed: its app exited with exit code 1',
    );
  });
  expect(await composition.ids('webapp')).toEqual(old);
  await composition.untilAnswering(old);
});
