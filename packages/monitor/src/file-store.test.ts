import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { FileStore } from './file-store.ts';

const log = { debug() {}, info() {}, warn() {}, error() {} };
const root = await mkdtemp(join(tmpdir(), 'monitor-'));
afterAll(() => rm(root, { recursive: true }));

const open = (directory: string) => FileStore.open(directory, log, new AbortController().signal);

describe.runIf(process.platform === 'linux')('a store', () => {
  it('opens only after its predecessor has closed', async () => {
    const first = await open(root);
    const second = open(root);
    for (let quietUntil = 1; quietUntil <= 50; quietUntil += 1) await first.update({ quietUntil });
    await first.close();
    expect((await second).state.quietUntil).toBe(50);
    await (await second).close();
  });

  it('has the old or the new state after a write that is cut short anywhere', async () => {
    const names = fc.array(fc.string({ unit: fc.constantFrom(...'a\n"é😀') }));
    const survives = async (old: string[], next: string[], cut: number) => {
      const directory = await mkdtemp(join(root, 'cut-'));
      const file = join(directory, 'state.1');
      const store = await open(directory);
      await store.update({ servers: old });
      const content = await readFile(file);
      await store.update({ servers: next });
      await store.close();
      const written = await readFile(file);
      written.copy(content, 0, 0, cut);
      await writeFile(file, content);
      const successor = await open(directory);
      await successor.close();
      expect([old, next]).toContainEqual(successor.state.servers);
    };
    await fc.assert(fc.asyncProperty(names, names, fc.nat(500), survives), { numRuns: 15 });
  });
});
