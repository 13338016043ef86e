import { expect, it } from 'vitest';
import type { Cost } from './cost.ts';
import { COMPARISONS, costGoals, costTables } from './cost-findings.ts';

function cost(name: string, cpuUs: Record<string, number[]>): Cost {
  const round = (each: number) => ({ cpuUs: each, requestsPerSecond: 1, p99Ms: 1, memoryBytes: 1 });
  const rounds = Object.entries(cpuUs).map(([workload, all]) => [workload, all.map(round)] as const);
  return { name, idleBytes: 1, rounds: new Map(rounds) };
}

const costs = [
  cost('Rollcall', {
    '100 bytes, keep-alive': [90, 60, 500],
    '1 MiB download': [600],
    'new connection': [100],
  }),
  cost('minimal HAProxy', { '100 bytes, keep-alive': [45], '1 MiB download': [2000] }),
  cost('Caddy', { '100 bytes, keep-alive': [10], '1 MiB download': [1000] }),
];

it('compares medians with the named or the best peer, and has no goal where that peer is missing', () => {
  expect(costGoals(costs)).toMatchObject([
    { what: expect.stringContaining('keep-alive'), measured: '2.00', isMet: false },
    { what: expect.stringContaining('download'), measured: '0.60', isMet: true },
  ]);
});

it('marks a figure that was not measured', () => {
  const [cpu] = costTables(costs, { workloads: COMPARISONS, rounds: 3, seconds: 1 });
  expect(cpu?.rows).toContainEqual(['new connection', 100, '-', '-']);
});
