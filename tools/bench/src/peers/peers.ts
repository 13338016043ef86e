import { Stage } from '@rollcall/testkit';
import { Attempts } from '../attempts.ts';
import type { Part } from '../result.ts';
import { type ChangeLog, runChanges } from './changes.ts';
import { peerContenders, rollcallContender } from './contenders.ts';
import { measureCosts } from './cost.ts';
import { costTables, WORKLOADS } from './cost-findings.ts';
import { minimalHaproxy } from './haproxy.ts';
import { installPeers, otherProxies } from './install.ts';
import { lossTable } from './losses.ts';

const FULL = {
  cost: { workloads: WORKLOADS, withGateway: true, rounds: 3, seconds: 2 },
  changes: { nodes: 2, rounds: 2, pauseSeconds: 10, rate: 200, settleMs: 2_000 },
  startSeconds: 1,
};
/** One workload for each load generator. */
const QUICK = {
  cost: { workloads: WORKLOADS.slice(0, 3), rounds: 1, seconds: 1 },
  changes: { nodes: 1, rounds: 1, pauseSeconds: 0, rate: 30, settleMs: 0 },
  startSeconds: 0,
};

/** Rollcall and other reverse proxies, in one run. */
export const peers: Part = {
  name: 'peers',
  about:
    'Rollcall and other reverse proxies on one engine. Their configurations are in [tools/bench](../tools/bench/src/peers).',
  run: async ({ quick, log }) => {
    const { cost, changes, startSeconds } = quick ? QUICK : FULL;
    const attempts = new Attempts(log);
    const stage = await Stage.open('bench-peers');
    try {
      const installed = await installPeers(stage, [minimalHaproxy, ...(await otherProxies(quick))], attempts);
      const costs = await measureCosts(installed, cost, attempts);
      // The smoke test leaves Rollcall out, because `convergence` already changes its nodes.
      const own = quick ? [] : [rollcallContender(startSeconds)];
      const logs = new Map<string, ChangeLog>();
      for (const contender of [...own, ...peerContenders(installed, startSeconds)]) {
        const { name } = contender;
        const changeLog = await attempts.measure(`${name}: changes under load`, () =>
          runChanges(contender, changes),
        );
        if (changeLog) logs.set(name, changeLog);
      }
      const tables = [...costTables(costs, cost), lossTable(logs, changes, startSeconds)];
      return { tables, plots: [], missing: attempts.missing };
    } finally {
      await stage.close();
    }
  },
};
