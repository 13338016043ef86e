import { setTimeout as pause } from 'node:timers/promises';
import {
  AppProbe,
  type DisturbanceRow,
  disturbanceRows,
  type Harmed,
  isHarmed,
  type JoinLogs,
  joinLogsOf,
  judge,
  Load,
  type LoadOptions,
  nodesSeen,
  type RequestRecord,
  type Stage,
  stagesOf,
  type Timings,
  timingsOf,
  type Window,
} from '@rollcall/churn';
import { Cluster, until } from '@rollcall/testkit';
import type { Way } from './ways.ts';

export interface FollowOptions extends Required<Pick<LoadOptions, 'rate' | 'mix'>> {
  /** The number of nodes that run throughout. */
  readonly nodes: number;
  /** In each round, two nodes join, then one is stopped and the other is killed. */
  readonly rounds: number;
  /** The pause after the balancer has applied a change, because some losses occur later. */
  readonly settleMs: number;
}

/** The effects of membership changes, as clients observed them. */
export interface Followed extends Timings {
  /** From `docker kill` until the last lost, retried or delayed request finished, in ms; 0 if there was none. */
  readonly killToLastHarm: readonly number[];
  /** The steps from a ready app to its first response, for nodes that log them. */
  readonly sinceReady: readonly Stage[];
  readonly changes: readonly DisturbanceRow[];
  /** The avoidable losses and retries. */
  readonly broken: readonly Harmed[];
  readonly sent: number;
}

/** A request that exceeds this duration is assumed to have waited for a dead node. */
const DELAYED_MS = 500;

/** Puts a setup under load while nodes join, stop and are killed, one change at a time. */
export async function follow(way: Way, options: FollowOptions): Promise<Followed> {
  const { nodes, rounds, rate, mix, settleMs } = options;
  const cluster = await Cluster.open('comparison');
  try {
    const balancer = await way.balancer(cluster);
    const probe = await AppProbe.open(cluster);
    const running = new Set<string>();
    const windows: Window[] = [];

    const add = async (name: string) => {
      const container = await way.node(cluster, name);
      running.add(name);
      return { container, readyAt: await probe.firstAnswer(container) };
    };
    const settle = async () => {
      const names = [...running].sort().join();
      if (way.servers)
        await until(`the servers ${names}`, async () => (await way.servers?.(balancer))?.join() === names);
      await pause(settleMs);
    };
    const join = async (node: string) => {
      const from = Date.now();
      const { container, readyAt } = await add(node);
      await settle();
      windows.push({ what: 'join', node, from, struckBy: readyAt, until: Date.now(), readyAt });
      return container;
    };
    const end = async (what: 'stop' | 'kill', node: string, act: () => Promise<unknown>) => {
      const from = Date.now();
      running.delete(node);
      await act();
      const struckBy = Date.now();
      await settle();
      windows.push({ what, node, from, struckBy, until: Date.now() });
    };

    for (let index = 0; index < nodes; index += 1) await add(`n${index}`);
    await settle();
    await until('a response from the balancer', async () => (await balancer.get()).status === 200);
    const load = await Load.start({ urls: [balancer.url], rate, mix, seed: 1 });
    try {
      for (let round = 0; round < rounds; round += 1) {
        const [stopped, killed] = [await join(`stop${round}`), await join(`kill${round}`)];
        await end('stop', `stop${round}`, () => stopped.stop());
        await end('kill', `kill${round}`, async () => {
          await killed.kill();
          await killed.waitForExit();
        });
      }
    } finally {
      await load.stop();
    }
    return account([...load.ledger], windows, await joinLogsOf(windows, cluster.nodes, [balancer]));
  } finally {
    await cluster.close();
  }
}

export function account(
  records: readonly RequestRecord[],
  windows: readonly Window[],
  joins: readonly JoinLogs[] = [],
): Followed {
  const harmed = judge(records.filter(isHarmed), windows, 1);
  return {
    ...timingsOf(records, windows),
    killToLastHarm: windows
      .filter(({ what }) => what === 'kill')
      .map(({ from, until }) => {
        const ends = records
          .filter((record) => isHarmed(record) || record.endedAt - record.sentAt > DELAYED_MS)
          .flatMap(({ endedAt }) => (endedAt >= from && endedAt <= until ? endedAt - from : []));
        return Math.max(0, ...ends);
      }),
    sinceReady: stagesOf(joins, nodesSeen(records)).sinceReady,
    changes: disturbanceRows(records, windows, harmed),
    broken: harmed.filter(({ excuse }) => excuse === undefined),
    sent: records.length,
  };
}

/** Counts the lost and retried requests of one kind of change. */
export const harmedIn = ({ repeated, lostIdempotent, lostOther }: DisturbanceRow): number =>
  repeated + lostIdempotent + lostOther;
