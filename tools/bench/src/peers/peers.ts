import { Stage } from '@rollcall/testkit';
import { Attempts } from '../attempts.ts';
import type { Findings, Part } from '../result.ts';
import { type ChangeLog, runChanges } from './changes.ts';
import { peerContenders, rollcallContender } from './contenders.ts';
import { measureCosts } from './cost.ts';
import { costTables, WORKLOADS } from './cost-findings.ts';
import { minimalHaproxy } from './haproxy.ts';
import { installPeers, otherProxies } from './install.ts';
import { lossTable } from './losses.ts';
import type { Installation, Peer } from './peer.ts';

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

/** What a request costs in Rollcall and in other reverse proxies. */
export const peers: Part = {
  name: 'peers',
  about:
    'Rollcall and other reverse proxies on one engine. Their configurations are in [tools/bench](../tools/bench/src/peers).',
  run: async ({ quick, log }) => {
    const { cost } = quick ? QUICK : FULL;
    const attempts = new Attempts(log);
    return await compare([minimalHaproxy, ...(await otherProxies(quick))], attempts, async (installed) =>
      costTables(await measureCosts(installed, cost, attempts), cost),
    );
  },
};

/** How many requests each of them loses while nodes change. */
export const losses: Part = {
  name: 'losses',
  about: 'Rollcall and its peers under load, while nodes change.',
  run: async ({ quick, log }) => {
    const { changes, startSeconds } = quick ? QUICK : FULL;
    const attempts = new Attempts(log);
    return await compare(await otherProxies(quick), attempts, async (installed) => {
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
      return [lossTable(logs, changes, startSeconds)];
    });
  },
};

async function compare(
  proxies: readonly Peer[],
  attempts: Attempts,
  measure: (installed: ReadonlyMap<Peer, Installation>) => Promise<Findings['tables']>,
): Promise<Findings> {
  const stage = await Stage.open('bench-peers');
  try {
    const tables = await measure(await installPeers(stage, proxies, attempts));
    return { tables, plots: [], missing: attempts.missing };
  } finally {
    await stage.close();
  }
}
