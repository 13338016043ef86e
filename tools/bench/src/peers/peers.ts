import { connectEngine } from '@rollcall/engine';
import { WORKSPACE } from '@rollcall/lab';
import { Stage } from '@rollcall/testkit';
import { Attempts } from '../attempts.ts';
import type { Part } from '../result.ts';
import { caddy } from './caddy.ts';
import { type ChangeLog, runChanges } from './changes.ts';
import { peerContenders, rollcallContender } from './contenders.ts';
import { measureCosts } from './cost.ts';
import { COMPARISONS, costGoals, costTables } from './cost-findings.ts';
import { minimalHaproxy } from './haproxy.ts';
import { lossTable } from './losses.ts';
import { nginx } from './nginx.ts';
import type { Installation, Peer } from './peer.ts';
import { traefik } from './traefik.ts';

const FULL = {
  cost: { workloads: COMPARISONS, rounds: 3, seconds: 2 },
  changes: { nodes: 2, rounds: 2, pauseSeconds: 10, rate: 200, settleMs: 2_000 },
  startSeconds: 1,
};
/** One workload for each load generator. */
const QUICK = {
  cost: { workloads: COMPARISONS.slice(0, 3), rounds: 1, seconds: 1 },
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
      const installed = new Map<Peer, Installation>();
      // The smoke test downloads no large programs.
      const downloaded = quick ? [] : [traefik(await engineSocket()), caddy];
      for (const peer of [minimalHaproxy, nginx, ...downloaded]) {
        const installation = await attempts.measure(`the installation of ${peer.name}`, () =>
          peer.install(stage),
        );
        if (installation) installed.set(peer, installation);
      }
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
      return { tables, plots: [], goals: costGoals(costs), missing: attempts.missing };
    } finally {
      await stage.close();
    }
  },
};

/** A remote engine is assumed to have the default socket. */
async function engineSocket(): Promise<string> {
  const { host } = await connectEngine({ workspace: WORKSPACE });
  return /^unix:\/\/(.+)/.exec(host)?.[1] ?? '/var/run/docker.sock';
}
