import { availableParallelism } from 'node:os';
import { middleAndTail, rounded } from '@rollcall/churn';
import { Attempts } from '../attempts.ts';
import type { Findings, Part } from '../result.ts';
import { MIB } from '../usage.ts';
import { GrowingCluster, type Step, type StepOptions } from './growing-cluster.ts';

const FULL = { sizes: [25, 50, 100, 200, 400], step: { restSeconds: 15, seconds: 30, lanes: 4 } };
const QUICK = { sizes: [3], step: { restSeconds: 1, seconds: 1, lanes: 1 } };
/** With twice as many, a cluster on two cores did not converge. */
const AGENTS_PER_CORE = 50;

/** Grows one cluster to as many members as the machine can run. */
export const gossip: Part = {
  name: 'gossip',
  about:
    'Real Serf agents, many per container, each acting as a node with its own server, in a cluster with one balancer. The cluster ' +
    'grows until the next step would overload the machine. HAProxy checks every server once a second.',
  run: async ({ quick, log }) => {
    const { sizes, step: options } = quick ? QUICK : FULL;
    const cluster = await GrowingCluster.open();
    try {
      const attempts = new Attempts(log);
      const steps: Step[] = [];
      for (const agents of sizes) {
        if (agents > AGENTS_PER_CORE * availableParallelism()) {
          log(`${agents} agents would overload this machine`);
          break;
        }
        const step = await attempts.measure(`${agents} agents`, () => cluster.step(agents, options));
        if (!step) break;
        steps.push(step);
      }
      return { ...findings(steps, options), missing: attempts.missing };
    } finally {
      await cluster.close();
    }
  },
};

function findings(steps: readonly Step[], { lanes }: StepOptions): Findings {
  const count = ({ changes }: Step) => changes.joinMs.length + changes.leaveMs.length + changes.missed;
  const percent = (share: number) => rounded(100 * share);
  return {
    tables: [
      {
        title: 'Many agents joining at once',
        columns: ['agents', 'of which new', 'all in HAProxy, s', 'all known to all, s'],
        rows: steps.map(({ agents, fresh, inBalancerMs, everywhereMs }) => [
          agents,
          fresh,
          rounded(inBalancerMs / 1_000),
          rounded(everywhereMs / 1_000),
        ]),
        note: 'Measured from the launch of the new processes, which itself saturates the cores.',
      },
      {
        title: 'Single joins and leaves',
        columns: [
          'agents',
          'changes',
          'missed',
          'start - in HAProxy, ms',
          'p99',
          'leave - out of HAProxy, ms',
          'p99',
        ],
        rows: steps.map((step) => [
          step.agents,
          count(step),
          step.changes.missed,
          ...middleAndTail(step.changes.joinMs),
          ...middleAndTail(step.changes.leaveMs),
        ]),
        note: `${lanes} agents at a time leave and rejoin while the others stay. A leaving agent notifies other agents first, and the balancer learns of it from them.`,
      },
      {
        title: "The balancer's container",
        columns: [
          'agents',
          'CPU at rest, %',
          'under churn, %',
          'memory at rest, MiB',
          'under churn, MiB',
          'machine at rest, %',
        ],
        rows: steps.map(({ agents, atRest, underChurn, machineCpu }) => [
          agents,
          percent(atRest.cpuShare),
          percent(underChurn.cpuShare),
          rounded(atRest.memoryBytes / MIB),
          rounded(underChurn.memoryBytes / MIB),
          percent(machineCpu),
        ]),
        note: 'Container CPU covers HAProxy, Serf, the handler and s6, in percent of one core. Machine CPU includes all agents, in percent of all cores. "At rest" starts 3 s after the last agent joined, when a large cluster is still settling.',
      },
    ],
    plots: [
      {
        name: 'gossip',
        title: "CPU of the balancer's container, by number of agents",
        x: { label: 'agents', scale: 'linear' },
        y: { label: '% of a core', scale: 'linear' },
        lines: [
          { name: 'at rest', points: steps.map(({ agents, atRest }) => [agents, 100 * atRest.cpuShare]) },
          {
            name: 'under churn',
            points: steps.map(({ agents, underChurn }) => [agents, 100 * underChurn.cpuShare]),
          },
        ],
      },
    ],
  };
}
