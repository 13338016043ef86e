import { expect, it } from 'vitest';
import type { Cost } from './cost.ts';
import { costTables, WORKLOADS } from './cost-findings.ts';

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

it('shows medians, and marks a figure that was not measured', () => {
  const [cpu] = costTables(costs, { workloads: WORKLOADS, rounds: 3, seconds: 1 });
  expect(cpu?.rows).toContainEqual(['100 bytes, keep-alive', 90, 45, 10]);
  expect(cpu?.rows).toContainEqual(['new connection', 100, '-', '-']);
});
