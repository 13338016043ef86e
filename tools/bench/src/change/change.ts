import { median, middleAndTail, rounded } from '@rollcall/churn';
import { Stage } from '@rollcall/testkit';
import { type Findings, type Goal, goalWithReason, type Part, type PartOptions } from '../result.ts';
import { MIB } from '../usage.ts';
import { type ChangeReport, type DriverOptions, type DriverReport, drive, type SizeReport } from './drive.ts';

const FULL: DriverOptions = { sizes: [10, 100, 1_000, 10_000], rounds: 20, burst: 1_000 };
const QUICK: DriverOptions = { sizes: [2], rounds: 1, burst: 2 };

/** Measures the cost of one membership change for a balancer, by number of servers. */
export const change: Part = {
  name: 'change',
  about:
    'Time from a new member list until HAProxy has applied it. The balancer role and HAProxy run as in the image, with ' +
    'simulated members instead of Serf. HAProxy checks every server once a second throughout.',
  run: async ({ quick, log }: PartOptions) => {
    const options = quick ? QUICK : FULL;
    log(`changes at ${options.sizes.join(', ')} servers, ${options.rounds} of each kind`);
    const stage = await Stage.open('bench-change');
    try {
      const { report } = await drive(stage, options);
      return findings(report);
    } finally {
      await stage.close();
    }
  },
};

function findings({ sizes, burst }: DriverReport): Findings {
  const kinds: ChangeReport['what'][] = ['join', 'drain', 'leave'];
  const of = ({ changes }: SizeReport, kind: ChangeReport['what'], figure: 'ms' | 'cpuMs') =>
    changes.filter(({ what }) => what === kind).map((each) => each[figure]);
  return {
    tables: [
      {
        title: 'One change',
        columns: ['servers', ...kinds.flatMap((kind) => [`${kind}, ms`, 'p99', 'CPU, ms'])],
        rows: sizes.map((size) => [
          size.servers,
          ...kinds.flatMap((kind) => [
            ...middleAndTail(of(size, kind, 'ms')),
            rounded(median(of(size, kind, 'cpuMs'))),
          ]),
        ]),
        note: 'CPU covers only the handler process. A `leave` follows a `drain`, as it does in a cluster.',
      },
      {
        title: 'Memory and configuration file, by number of servers',
        columns: ['servers', 'handler, MiB', 'HAProxy, MiB', 'rendering haproxy.cfg, ms', 'p99'],
        rows: sizes.map(({ servers, handlerBytes, haproxyBytes, renderMs }) => [
          servers,
          Math.round(handlerBytes / MIB),
          Math.round(haproxyBytes / MIB),
          ...middleAndTail(renderMs),
        ]),
        note: 'Resident memory after the changes. The file is rendered off the hot path.',
      },
      {
        title: 'Many joins at once',
        columns: ['joins in one view', 'all applied, ms', 'reloads'],
        rows: [[burst.joins, rounded(burst.ms), burst.reloads]],
      },
    ],
    plots: [
      {
        name: 'change',
        title: 'One change, by number of servers',
        x: { label: 'servers', scale: 'log' },
        y: { label: 'ms', scale: 'log' },
        lines: kinds.map((name) => ({
          name,
          points: sizes.map((size) => [size.servers, median(of(size, name, 'ms'))]),
        })),
      },
    ],
    goals: [
      ...sizes.flatMap((size) => joinGoal(size.servers, median(of(size, 'join', 'ms')))),
      ...sizes.flatMap(({ servers, renderMs }) => fileGoal(servers, median(renderMs))),
      ...burstGoal(burst),
    ],
  };
}

/** Maps the number of servers to the target join time in ms. */
const JOIN_GOALS = new Map([
  [1_000, 5],
  [10_000, 20],
]);

function joinGoal(servers: number, ms: number): Goal[] {
  const goal = JOIN_GOALS.get(servers);
  if (goal === undefined) return [];
  return [
    goalWithReason(
      {
        what: `one join at ${servers} servers, applied`,
        goal: `under ${goal} ms`,
        measured: `${rounded(ms)} ms`,
        isMet: ms < goal,
      },
      'each change needs round trips to HAProxy, and the desired servers are recomputed from all members',
    ),
  ];
}

function fileGoal(servers: number, ms: number): Goal[] {
  if (servers < 10_000) return [];
  return [
    goalWithReason(
      {
        what: `rendering haproxy.cfg with ${servers} servers`,
        goal: 'under 300 ms',
        measured: `${rounded(ms)} ms`,
        isMet: ms < 300,
      },
      'the template runs once per server, and each value is escaped',
    ),
  ];
}

function burstGoal({ joins, ms, reloads }: DriverReport['burst']): Goal[] {
  if (joins < FULL.burst) return [];
  return [
    goalWithReason(
      {
        what: `${joins} joins at once`,
        goal: 'under 2 s, no reload',
        measured: `${rounded(ms / 1_000)} s, ${reloads} reloads`,
        isMet: ms < 2_000 && reloads === 0,
      },
      'servers are added to HAProxy one at a time',
    ),
  ];
}
