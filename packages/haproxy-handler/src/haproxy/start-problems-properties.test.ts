import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { openFilesProblem } from './start-problems.ts';

it('only a hard limit below 256 open files is a problem', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'limits-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, 'limits');
  const limit = fc.oneof(fc.nat(512), fc.constant('unlimited'));
  const property = fc.asyncProperty(limit, limit, async (soft, hard) => {
    await writeFile(path, `Max processes  1  1  processes\nMax open files    ${soft}    ${hard}    files\n`);
    const isLow = typeof hard === 'number' && hard < 256;
    const problem = await openFilesProblem(path);
    expect(problem?.message).toEqual(isLow ? expect.stringContaining(`limit is ${hard}`) : undefined);
  });
  await fc.assert(property, { numRuns: 30 });
});
