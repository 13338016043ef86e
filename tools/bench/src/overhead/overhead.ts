import { median, rounded } from '@rollcall/churn';
import { type Goal, goalWithReason, type Part } from '../result.ts';
import { cpuOf, type Footprint, footprintTable, measureFootprint, memoryOf } from './footprint.ts';

/** The idle phase lasts one health check interval. Only start times vary enough to need many samples. */
const FULL = { containers: 10, resting: 3, settleSeconds: 15, restSeconds: 30 };
const QUICK = { containers: 1, resting: 1, settleSeconds: 0, restSeconds: 1 };

/** Measures Rollcall's overhead per node. */
export const overhead: Part = {
  name: 'overhead',
  about: 'The overhead of a cluster, per node.',
  run: async ({ quick, log }) => {
    const { containers, ...rest } = quick ? QUICK : FULL;
    log(`${containers} web nodes and as many plain containers`);
    const footprint = await measureFootprint(containers, rest);
    return {
      tables: [footprintTable(footprint, rest)],
      plots: [],
      goals: footprintGoals(footprint),
    };
  },
};

function footprintGoals([plain, node]: readonly Footprint[]): Goal[] {
  if (!plain || !node) return [];
  const atMost = (
    what: string,
    limit: number,
    figureOf: (kind: Footprint) => number,
    unit: string,
    why: string,
  ) => {
    const more = figureOf(node) - figureOf(plain);
    const measured = `${rounded(more)} ${unit}`;
    return goalWithReason({ what, goal: `under ${limit} ${unit}`, measured, isMet: more < limit }, why);
  };
  return [
    atMost(
      'memory of a web node beyond its app',
      25,
      memoryOf,
      'MiB',
      'the handler is a separate Node process',
    ),
    atMost(
      'CPU of a web node at rest beyond its app',
      1,
      cpuOf,
      '% of a core',
      'Serf probes other nodes, the handler checks the app, and each health check is a process that the engine starts',
    ),
    atMost(
      'start of a web node beyond its app',
      150,
      ({ startMs }) => median(startMs),
      'ms',
      'the handler and Serf start at the same time as the app, on the same cores',
    ),
    goalWithReason(
      {
        what: 'docker stop of an idle web node',
        goal: 'under 1000 ms',
        measured: `${rounded(median(node.stopMs))} ms`,
        isMet: median(node.stopMs) < 1_000,
      },
      'Serf announces first that the node is leaving, then that it has left, with its gossip every 200 ms',
    ),
  ];
}
