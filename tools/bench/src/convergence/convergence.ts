import { median, middleAndTail } from '@rollcall/churn';
import { type Followed, follow, harmedIn, naive, rollcall } from '@rollcall/lab';
import { Attempts } from '../attempts.ts';
import { allowNeighbours } from '../neighbours.ts';
import type { Findings, Part } from '../result.ts';

const WAYS = [rollcall, naive];
const LOAD = { rate: 200, mix: { get: 2, 'get-fresh': 1 }, settleMs: 2_500 };
const FULL = [2, 20, 60].map((nodes) => ({ ...LOAD, nodes, rounds: 2 }));
const QUICK = [{ ...LOAD, nodes: 1, rounds: 1, rate: 30, settleMs: 1_000 }];

interface Found {
  readonly way: string;
  readonly options: (typeof FULL)[number];
  readonly followed: Followed;
}

/** How soon a balancer follows its nodes, compared with restarting HAProxy for each change. */
export const convergence: Part = {
  name: 'convergence',
  about:
    'Nodes join, stop and are killed one at a time under load, over both keep-alive and new connections. ' +
    "Both setups use the same app, load and machine, and are measured from the client's side.",
  run: async ({ quick, log }) => {
    const courses = quick ? QUICK : FULL;
    const attempts = new Attempts(log);
    const found: Found[] = [];
    const setBack = await allowNeighbours(Math.max(...courses.map(({ nodes }) => nodes)));
    try {
      for (const options of courses) {
        for (const way of WAYS) {
          const what = `${way.name}, ${options.nodes} nodes, ${options.rounds} rounds`;
          const followed = await attempts.measure(what, () => follow(way, options));
          if (followed) found.push({ way: way.name, options, followed });
        }
      }
    } finally {
      await setBack();
    }
    return { ...findings(found), missing: attempts.missing };
  },
};

const TIMES = [
  ['run - first response', 'runToFirstAnswer'],
  ['ready - first response', 'readyToFirstAnswer'],
  ['stop - last request', 'stopToLastRequest'],
  ['stop - exit', 'stopToEnd'],
  ['kill - last failure', 'killToLastHarm'],
] as const;

function findings(found: readonly Found[]): Findings {
  const own = found.filter(({ way }) => way === rollcall.name);
  return {
    tables: [timesTable(found), stagesTable(own)],
    plots: [
      {
        name: 'convergence',
        title: 'From docker run to the first response through the balancer (median)',
        x: { label: 'nodes', scale: 'linear' },
        y: { label: 'ms', scale: 'linear' },
        lines: WAYS.map(({ name }) => ({
          name,
          points: found
            .filter(({ way }) => way === name)
            .map(({ options, followed }) => [options.nodes, median(followed.runToFirstAnswer)]),
        })),
      },
    ],
  };
}

function timesTable(found: readonly Found[]): Findings['tables'][number] {
  const { rounds = 0, rate } = found[0]?.options ?? {};
  return {
    title: 'By cluster size',
    columns: ['', ...TIMES.flatMap(([label]) => [`${label}, ms`, 'p99']), 'lost or repeated', 'of'],
    rows: found.map(({ way, options, followed }) => [
      `${way}, ${options.nodes} nodes`,
      ...TIMES.flatMap(([, key]) => middleAndTail(followed[key])),
      followed.changes.map((row) => `${harmedIn(row)} in ${row.what}s`).join(', '),
      followed.sent,
    ]),
    note: `${2 * rounds} joins, ${rounds} stops and as many kills per row, at ${rate} requests/s.`,
  };
}

function stagesTable(found: readonly Found[]): Findings['tables'][number] {
  const names = found[0]?.followed.sinceReady.map(({ what }) => what) ?? [];
  return {
    title: 'From a ready app to its first response',
    columns: ['ms', ...found.map(({ options }) => `${options.nodes} nodes`)],
    rows: names.map((name, index) => [
      name,
      ...found.map(({ followed }) => followed.sinceReady[index]?.took.median ?? Number.NaN),
    ]),
    note: 'The demo app starts faster than its node. A slower app skips the first two steps.',
  };
}
