import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startVitest } from 'vitest/node';
import { readSummary, Summary } from './summary.js';

const FILES = {
  'a.test.js': `
    import { expect, test } from 'vitest';
    test('works', () => {});
    test('breaks', () => expect(1).toBe(2));
    test.skip('waits', () => {});
  `,
  'hook.test.js': `
    import { beforeAll, describe, test } from 'vitest';
    describe('a group', () => {
      beforeAll(() => { throw new Error('no engine'); });
      test('needs it', () => {});
    });
  `,
  'syntax.test.js': 'const = 3;',
};

test('lists failures inside and outside of tests, then the number of tests', async () => {
  const root = await mkdtemp(join(tmpdir(), 'summary-'));
  await mkdir(join(root, 'tests'));
  for (const [name, text] of Object.entries(FILES)) await writeFile(join(root, 'tests', name), text);
  const file = join(root, 'summary');
  const { exitCode } = process;
  const vitest = await startVitest('test', [], {
    root,
    config: false,
    watch: false,
    reporters: [new Summary(file)],
  });
  await vitest.close();
  process.exitCode = exitCode;
  const lines = (await readSummary(file, 1)).split('\n').filter((line) => /^\S/.test(line));
  expect(lines.sort()).toEqual([
    '1 passed, 3 failed, 2 skipped',
    expect.stringMatching(/^FAILED .*tests\/a\.test\.js: breaks$/),
    expect.stringMatching(/^FAILED .*tests\/hook\.test\.js outside of its tests$/),
    expect.stringMatching(/^FAILED .*tests\/syntax\.test\.js outside of its tests$/),
  ]);
});

test('adds up several runs, and counts a missing one as a failure', async () => {
  const file = join(await mkdtemp(join(tmpdir(), 'summary-')), 'summary');
  expect(await readSummary(file, 1)).toBe('The tests did not finish: see above.\n0 passed, 1 failed');
  await writeFile(file, `${JSON.stringify({ failures: [], passed: 2, skipped: 0 })}\n`.repeat(2));
  expect(await readSummary(file, 2)).toBe('4 passed, 0 failed');
  expect(await readSummary(file, 3)).toMatch(/\n4 passed, 1 failed$/);
});
