import { Load, median, rounded } from '@rollcall/churn';
import { type Stage, until } from '@rollcall/testkit';
import { delayedAppCommand } from '../demo-app.ts';
import { POSTS } from '../posts.ts';
import { MIB, usageDuring } from '../usage.ts';
import type { CliCluster } from './cli-cluster.ts';

export type Row = [what: string, measured: string];

const RATE = 200;
const PS_RUNS = 3;

/** Builds a version of an app that starts in 1 s. @returns the image's name */
export function appImage(stage: Stage, version: string): Promise<string> {
  const variables = `VERSION=${version} ROLLCALL_COMMAND="${delayedAppCommand(1)}"`;
  return stage.image(version, `FROM rollcall/webapp\nENV ${variables}`);
}

export async function measureDeploy(cluster: CliCluster, nodes: number): Promise<Row> {
  const image = await appImage(cluster.stage, `for${nodes}`);
  await cluster.run('scale', String(nodes));
  return row(`deploy of ${nodes} nodes`, await cluster.seconds('deploy', image), 's');
}

export async function measureReplacement(cluster: CliCluster): Promise<Row> {
  const before = await cluster.balancer();
  const load = await Load.start({ urls: [cluster.url], rate: RATE, mix: POSTS, seed: 1 });
  const untilServed = (since: number) =>
    until('a response through the balancer', () =>
      [...load.ledger].some(({ sentAt, outcome }) => sentAt >= since && outcome === 'right'),
    );
  try {
    await untilServed(0);
    await cluster.run('up', '--balancer-env', 'ROLLCALL_WAIT_SECONDS=11');
    await untilServed(Date.now());
  } finally {
    await load.stop();
  }
  // Otherwise, a command that changed nothing would lose no request.
  if ((await cluster.balancer()).id === before.id) throw new Error('The balancer was not replaced.');
  const lost = load.ledger.harmed().length;
  return ['POSTs lost replacing the balancer', `${lost} of ${load.ledger.size}`];
}

/** Grows the cluster to this number of services with one node each, and measures `ps` and the balancer's memory. */
export async function measureServices(cluster: CliCluster, services: number): Promise<Row[]> {
  await cluster.run('scale', '1');
  for (let number = 2; number <= services; number += 1) {
    const name = `app${number}`;
    await cluster.run('up', '--service', name, '--route', `${name}.test`, '--nodes', '1', '--watch', '0');
  }
  const balancer = await cluster.balancer();
  const { result, memoryBytes } = await usageDuring(cluster.stage, balancer, async () => {
    const times: number[] = [];
    for (let run = 0; run < PS_RUNS; run += 1) times.push(await cluster.seconds('ps'));
    return median(times);
  });
  return [
    row(`\`ps\`, ${services} services`, result, 's'),
    row(`balancer memory, ${services} services`, memoryBytes / MIB, 'MiB'),
  ];
}

const row = (what: string, figure: number, unit: string): Row => [what, `${rounded(figure)} ${unit}`];
