import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { page } from './page.ts';
import { parts } from './parts.ts';
import type { Result } from './result.ts';

const axis = { label: 'servers', scale: 'log' } as const;
const result: Result = {
  part: 'change',
  at: '2026-01-02T03:04:05.000Z',
  command: 'npm run bench -- change',
  machine: { cores: 2, memoryGiB: 24, kernel: '6.1', node: '20.19.0', engine: '20.10' },
  tables: [{ title: 'One change', columns: ['servers', 'ms'], rows: [[10, 1.5]] }],
  plots: [{ name: 'change', title: 'By number of servers', x: axis, y: axis, lines: [] }],
  missing: ['10,000 servers: no answer'],
};

it('shows every table with its command, date and machine', () => {
  const text = page([result], [{ name: 'change', about: 'What one change costs.' }]);
  expect(text).toContain('`npm run bench -- change`\n');
  expect(text).toContain('2026-01-02, with 2 cores, 24 GiB, Linux 6.1, Docker 20.10, Node 20.19.0.');
  expect(text).toContain('### One change\n\n| servers |  ms |');
  expect(text).toContain('**Could not be measured:**\n\n- 10,000 servers: no answer\n');
  expect(text).toContain('![By number of servers](benchmarks/change.svg)');
});

it('repeats the day and the machine only where they differ', () => {
  const text = page([result, result, { ...result, machine: { ...result.machine, cores: 8 } }], []);
  expect(text.match(/\d cores/g)).toEqual(['2 cores', '8 cores']);
});

// After a change to the page's text, run this test with --update.
it('docs/benchmarks.md matches the stored results', async () => {
  const results = parts.map(
    ({ name }): Result =>
      JSON.parse(readFileSync(new URL(`../../../docs/benchmarks/${name}.json`, import.meta.url), 'utf8')),
  );
  await expect(page(results, parts)).toMatchFileSnapshot('../../../docs/benchmarks.md');
});
