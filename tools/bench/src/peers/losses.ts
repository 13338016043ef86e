/** Counts the requests that Rollcall and each peer lose while nodes change. */
import { runPlainApp } from '@rollcall/churn';
import { type FollowOptions, follow, harmedIn, type Way } from '@rollcall/lab';
import type { Attempts } from '../attempts.ts';
import type { Findings } from '../result.ts';
import { containerOf, type Installation, type Peer } from './peer.ts';

const CHANGES = ['join', 'stop', 'kill'] as const;

/** @param ownWays measured before the peers */
export async function lossTable(
  ownWays: readonly Way[],
  peers: ReadonlyMap<Peer, Installation>,
  options: FollowOptions,
  attempts: Attempts,
): Promise<Findings['tables'][number]> {
  const rows: (string | number)[][] = [];
  for (const way of [
    ...ownWays,
    ...[...peers].flatMap(([peer, installation]) => wayOf(peer, installation)),
  ]) {
    const followed = await attempts.measure(`${way.name}: changes under load`, () => follow(way, options));
    if (!followed) continue;
    const lost = CHANGES.map((change) => followed.changes.find(({ what }) => what === change));
    rows.push([way.name, ...lost.map((row) => (row ? harmedIn(row) : '-')), followed.sent]);
  }
  const { nodes, rounds, rate } = options;
  return {
    title: 'Requests lost per kind of change',
    columns: ['', ...CHANGES.map((change) => `${change}s`), 'of'],
    rows,
    note:
      `${rate} POSTs per second to ${nodes} nodes of the demo app, while ${2 * rounds} more join, ${rounds} of them are ` +
      'stopped and the others are killed. The app closes its server on SIGTERM. The peers retry failed connections.',
  };
}

function wayOf({ name, discovery }: Peer, installation: Installation): Way[] {
  if (!discovery) return [];
  return [
    {
      name: `${name} (${discovery.method})`,
      balancer: (cluster) =>
        cluster.balancer('ha', containerOf(installation, discovery.setup(cluster.network))),
      node: (cluster, node) => runPlainApp(cluster, node, discovery.labels?.(cluster.network)),
    },
  ];
}
