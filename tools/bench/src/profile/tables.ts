import type { Findings } from '../result.ts';
import { type Stack, sumBy } from './cpu-profile.ts';
import { functionOf, whereOf } from './where.ts';

const FUNCTIONS = 8;

export interface Profiled {
  /** The name of the profiled operation. */
  readonly title: string;
  readonly kinds: readonly Kind[];
  readonly note: string;
}

export interface Kind {
  /** Empty if there is only one kind. */
  readonly name: string;
  /** The number of operations that the stacks cover. */
  readonly times: number;
  readonly stacks: readonly Stack[];
}

/**
 * Tabulates the mean time per operation by location, and the functions with the highest self time. Shares are
 * computed across all kinds.
 */
export function profileTables({ title, kinds, note }: Profiled): Findings['tables'] {
  const columns = [...kinds.map(({ name }) => (name === '' ? 'ms' : `${name}, ms`)), 'share'];
  const stacks = kinds.flatMap((kind) => kind.stacks);
  const row = (name: string, isIt: (stack: Stack) => boolean) => [
    name,
    ...kinds.map((kind) => tenthsOfMs(usOf(kind.stacks.filter(isIt)) / kind.times)),
    `${((100 * usOf(stacks.filter(isIt))) / usOf(stacks)).toFixed(1)} %`,
  ];
  return [
    {
      title,
      columns: ['where', ...columns],
      rows: [
        ...sumBy(stacks, whereOf).map(({ name }) => row(name, ({ frames }) => whereOf(frames) === name)),
        row('all', () => true),
      ],
      note,
    },
    {
      title: `${title}: functions`,
      columns: ['function', ...columns],
      rows: sumBy(stacks, functionOf)
        .slice(0, FUNCTIONS)
        .map(({ name }) => row(name, ({ frames }) => functionOf(frames) === name)),
      note: 'Functions with the highest self time. Inlined functions count toward their callers.',
    },
  ];
}

/** Keeps the packages that take at least 2% of the time, and omits the tables of functions. */
export function largestShares(tables: Findings['tables']): Findings['tables'] {
  return tables
    .filter(({ columns }) => columns[0] === 'where')
    .map((table) => ({
      ...table,
      rows: table.rows.filter((row) => Number.parseFloat(String(row.at(-1))) >= 2),
    }));
}

function usOf(stacks: readonly Stack[]): number {
  return stacks.reduce((sum, { us }) => sum + us, 0);
}

/** Converts to ms with one decimal place, because profiles are no more precise. */
function tenthsOfMs(us: number): number {
  return Math.round(us / 100) / 10;
}
