import { median, middleAndTail, rounded } from '@rollcall/churn';
import { Stage } from '@rollcall/testkit';
import type { Findings, Part, PartOptions } from '../result.ts';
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
  };
}
