import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DELIVERABLES } from '../src/deliverables.ts';
import { filesIn } from '../src/notebook.ts';
import { REPORT_DIRECTORY } from '../src/places.ts';
import { FIGURES_FILE, reportOn } from '../src/report/report.ts';

const text = await readFile(join(REPORT_DIRECTORY, 'README.md'), 'utf8');

it('is what the templates make of the files and figures beside it', async () => {
  expect(text).toBe(await reportOn(REPORT_DIRECTORY));
});

it('has every deliverable beside it, and nothing else', async () => {
  const files = await filesIn(REPORT_DIRECTORY);
  const expected = [...DELIVERABLES.flat().map(({ path }) => path), FIGURES_FILE, 'README.md'];
  expect([...files.keys()].sort()).toEqual(expected.sort());
  expect([...files].filter(([, size]) => size === 0)).toEqual([]);
});
