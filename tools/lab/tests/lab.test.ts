import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DELIVERABLES } from '../src/deliverables.ts';
import { measureOneSeed, measureSingleEvents } from '../src/measures/naive.ts';
import { filesIn } from '../src/notebook.ts';
import { WORKSPACE } from '../src/places.ts';
import { play } from '../src/play.ts';

/** This timeout allows for installing a browser and running all seven tasks. */
const LIMIT_MS = 1_800_000;

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open('lab');
});
afterAll(() => stage?.close());

it(
  'plays every task, checks what it shows, and leaves every deliverable and no trace of this machine',
  async () => {
    const directory = await stage.directory();
    await play(directory, () => {});
    const files = [...(await filesIn(directory)).keys()].sort();
    expect(files).toEqual(
      DELIVERABLES.flat()
        .map(({ path }) => path)
        .sort(),
    );
    const { DockerRootDir } = (await stage.docker.info()) as { DockerRootDir: string };
    const traces = [WORKSPACE, DockerRootDir, `@${hostname()}`];
    // A short host name occurs by chance in the compressed bytes of a picture.
    for (const path of files.filter((file) => !file.endsWith('.png'))) {
      const content = await readFile(join(directory, path));
      expect(
        traces.filter((trace) => content.includes(trace)),
        path,
      ).toEqual([]);
    }
  },
  LIMIT_MS,
);

it('shows what is wrong with a single seed and with single events', async () => {
  expect(await measureOneSeed()).toMatchObject({ exitCode: 1, lastLine: expect.stringContaining('ha') });
  expect((await measureSingleEvents()).config).toMatch(/server s[12] /);
});
