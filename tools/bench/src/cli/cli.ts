import { Stage } from '@rollcall/testkit';
import { Attempts } from '../attempts.ts';
import { allowNeighbours } from '../neighbours.ts';
import type { Part } from '../result.ts';
import { CliCluster } from './cli-cluster.ts';
import { appImage, measureDeploy, measureReplacement, measureServices, type Row } from './measurements.ts';

const FULL = { deploys: [2, 10], services: 30 };
const QUICK = { deploys: FULL.deploys.slice(0, 1), services: 3 };

/** How long the commands take, and what replacing a balancer costs its clients. */
export const cli: Part = {
  name: 'cli',
  about: '`rollcall` with default options. Deployed nodes start in 1 s; the load is 200 POSTs per second.',
  run: async ({ quick, log }) => {
    const options = quick ? QUICK : FULL;
    const attempts = new Attempts(log);
    const setBack = await allowNeighbours(options.services + 1);
    const rows = await withCluster((cluster) => measureAll(cluster, options, attempts)).finally(setBack);
    const table = { title: 'Commands', columns: ['', 'measured'], rows };
    return { tables: [table], plots: [], missing: attempts.missing };
  },
};

async function measureAll(
  cluster: CliCluster,
  { deploys, services }: typeof FULL,
  attempts: Attempts,
): Promise<Row[]> {
  await cluster.start(await appImage(cluster.stage, 'first'));
  // The replacement comes first, while the cluster is small enough not to compete with the load for the CPU.
  const rows = [await attempts.measure('replacing the balancer', () => measureReplacement(cluster))];
  for (const nodes of deploys) {
    rows.push(await attempts.measure(`a deploy of ${nodes} nodes`, () => measureDeploy(cluster, nodes)));
  }
  const ofServices = await attempts.measure(`${services} services`, () => measureServices(cluster, services));
  return [...rows.filter((row) => row !== undefined), ...(ofServices ?? [])];
}

async function withCluster<Result>(use: (cluster: CliCluster) => Promise<Result>): Promise<Result> {
  const stage = await Stage.open('bench-cli');
  try {
    const cluster = await CliCluster.open(stage);
    return await use(cluster).finally(() => cluster.close());
  } finally {
    await stage.close();
  }
}
