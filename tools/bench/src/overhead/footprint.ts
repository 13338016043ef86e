import { setTimeout as pause } from 'node:timers/promises';
import { AppProbe, median, middleAndTail, rounded, runPlainApp } from '@rollcall/churn';
import { Cluster, type TestContainer, until } from '@rollcall/testkit';
import type { Findings } from '../result.ts';
import { MIB, type Usage, usageDuring } from '../usage.ts';

export interface Footprint {
  readonly name: string;
  /** The time from `docker run` to the app's first response on its own port. */
  readonly startMs: readonly number[];
  /** The time from `docker stop` until the container exits. */
  readonly stopMs: readonly number[];
  /** The resource usage without requests. */
  readonly atRest: readonly Usage[];
}

/** The timing of the idle measurement, which starts `settleSeconds` after the web node enters rotation. */
export interface Rest {
  /** The number of containers of each kind for which idle usage and stop time are measured. */
  readonly resting: number;
  readonly settleSeconds: number;
  readonly restSeconds: number;
}

/** Compares the demo app in a plain container without a health check to a web node of the same image. */
export async function measureFootprint(
  rounds: number,
  { resting, settleSeconds, restSeconds }: Rest,
): Promise<Footprint[]> {
  const cluster = await Cluster.open('bench-footprint');
  try {
    const ha = await cluster.balancer();
    const probe = await AppProbe.open(cluster);
    const kinds = [
      { name: 'plain container', run: (round: number) => runPlainApp(cluster, `plain${round}`) },
      { name: 'web node', run: async (round: number) => (await cluster.web(`s${round}`)).container },
    ].map((kind) => ({ ...kind, startMs: [] as number[], stopMs: [] as number[], atRest: [] as Usage[] }));
    for (let round = 0; round < rounds; round += 1) {
      const containers: TestContainer[] = [];
      for (const { run, startMs } of kinds) {
        const from = Date.now();
        const container = await run(round);
        startMs.push((await probe.firstAnswer(container)) - from);
        containers.push(container);
      }
      await until('the web node in rotation', async () =>
        (await ha.stats()).some(({ server, status }) => server === `s${round}` && status === 'UP'),
      );
      if (round >= resting) {
        await Promise.all(containers.map((container) => container.stop()));
        continue;
      }
      await pause(settleSeconds * 1_000);
      await Promise.all(
        containers.map(async (container, kind) => {
          const usage = await usageDuring(cluster.stage, container, () => pause(restSeconds * 1_000));
          kinds[kind]?.atRest.push(usage);
          const from = Date.now();
          await container.stop();
          kinds[kind]?.stopMs.push(Date.now() - from);
        }),
      );
    }
    return kinds;
  } finally {
    await cluster.close();
  }
}

const memoryOf = ({ atRest }: Footprint) => median(atRest.map(({ memoryBytes }) => memoryBytes)) / MIB;
const cpuOf = ({ atRest }: Footprint) => 100 * median(atRest.map(({ cpuShare }) => cpuShare));

export function footprintTable(
  all: readonly Footprint[],
  { resting, settleSeconds, restSeconds }: Rest,
): Findings['tables'][number] {
  return {
    title: 'A web node compared with the same app in a plain container',
    columns: [
      ...['', 'docker run - response, ms', 'p99', 'docker stop, ms', 'p99'],
      ...['memory, MiB', 'CPU at rest, % of a core'],
    ],
    rows: all.map((each) => [
      each.name,
      ...middleAndTail(each.startMs),
      ...middleAndTail(each.stopMs),
      rounded(memoryOf(each)),
      rounded(cpuOf(each)),
    ]),
    note: `Medians of ${all[0]?.startMs.length ?? 0} alternating starts of each kind; the other figures are from ${resting} containers. The response comes directly from the app's port. "At rest" starts ${settleSeconds} s after a node enters rotation and lasts ${restSeconds} s. CPU covers everything in the container, including health checks, but not the engine's cost of starting them.`,
  };
}
