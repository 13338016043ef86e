import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Queries } from '@rollcall/membership';
import fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Maintenance } from './maintenance.ts';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'maintenance-'));
  handlers.clear();
});
afterEach(() => rm(directory, { recursive: true }));

const handlers = new Map<string, (payload: unknown) => Promise<unknown>>();
const log = { debug() {}, info() {}, warn() {}, error() {} };

/** Creates a balancer that queries the others directly. */
async function balancer(
  name: string,
): Promise<{ maintenance: Maintenance; say: (service: string, word: string) => Promise<void> }> {
  const requests = join(directory, name, 'requests');
  await mkdir(requests, { recursive: true });
  const queries = {
    answer: (_: unknown, handler: never) => handlers.set(name, handler),
    ask: async (_: unknown, payload: unknown, { nodes }: { nodes: string[] }) => {
      const answers = nodes.map(async (node) => [node, await handlers.get(node)?.(payload)] as const);
      return { answers: new Map(await Promise.all(answers)), refused: new Map(), missing: [] };
    },
  } as unknown as Queries;
  const path = join(directory, name, 'state.json');
  const maintenance = await Maintenance.load({ path, requests, queries, log, onChange: () => undefined });
  const say = async (service: string, word: string) => {
    await writeFile(join(requests, service), word);
    for (const done of await maintenance.update()) await rm(done);
  };
  return { maintenance, say };
}

const untilSaved = (name: string, text: string) =>
  vi.waitFor(
    async () => expect(await readFile(join(directory, name, 'state.json'), 'utf8')).toContain(text),
    60_000,
  );

it('a change at one balancer reaches all, survives a restart, and overrides earlier changes', async () => {
  const [ha, ha2] = [await balancer('ha'), await balancer('ha2')];
  ha.maintenance.follow(['ha2']);
  await ha.say('shop', 'on\n');
  await untilSaved('ha2', 'shop');
  expect([...ha2.maintenance.services]).toEqual(['shop']);
  const again = await balancer('ha2');
  expect([...again.maintenance.services]).toEqual(['shop']);
  again.maintenance.follow(['ha']);
  await again.say('shop', 'off');
  await untilSaved('ha', '"isOn":false');
  expect(ha.maintenance.services.size).toBe(0);
});

it('a request that is just being written is left alone', async () => {
  const { maintenance, say } = await balancer('ha');
  await say('shop', '');
  expect(maintenance.services.size).toBe(0);
  expect(await readFile(join(directory, 'ha', 'requests', 'shop'), 'utf8')).toBe('');
});

it('passes on any state that it receives, without malformed entries', async () => {
  const entry = fc.tuple(
    fc.stringMatching(/^[A-Za-z0-9][a-z._-]{0,31}$/),
    fc.constantFrom('+', '-'),
    fc.integer({ min: 1, max: 2 ** 42 }).map((time) => time.toString(36)),
  );
  const state = fc.uniqueArray(entry, { minLength: 1, selector: ([service]) => service });
  const property = fc.asyncProperty(state, async (entries) => {
    const name = `ha${handlers.size}`;
    const { maintenance } = await balancer(name);
    const parts = entries.map((each) => each.join(''));
    await handlers.get(name)?.({ known: ['shop', ...parts, '+1'].join(',') });
    const response = (await handlers.get(name)?.({ known: '' })) as { known: string };
    expect(response.known.split(',').sort()).toEqual(parts.sort());
    const enabled = entries.filter(([, sign]) => sign === '+').map(([service]) => service);
    expect(maintenance.services).toEqual(new Set(enabled));
  });
  await fc.assert(property, { numRuns: 20 });
});
