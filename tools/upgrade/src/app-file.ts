import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Load } from '@rollcall/churn';
import { request, type Stage } from '@rollcall/testkit';
import { type Account, accountOf } from './account.ts';
import type { UpgradedCluster } from './cluster.ts';
import type { Release } from './release.ts';
import { REPEATABLE, type RunOptions } from './run.ts';

/** The demo app without the runtime, which the CLI has to provide. */
const dockerfile = (name: string, base: string, version: number) => `FROM ${base}
LABEL app=${name}
COPY --from=rollcall/webapp /opt/rollcall/demo/ /demo/
RUN echo '{ "type": "module", "version": "${version}" }' > /demo/package.json
EXPOSE 3000
CMD ["node", "/demo/server.js"]
`;

const composeFile = ({ name, ports }: UpgradedCluster, base: string, version: number) => `name: ${name}
x-rollcall: { http: ${ports.http}, stats: ${ports.stats}, balancers: 2 }
services:
  web:
    build: .
    depends_on: [store]
    deploy: { replicas: 2 }
    secrets: [token]
    x-rollcall:
      route: /
      set: { response-header: "X-Version: ${version}" }
  store:
    image: ${base}
    command: [sh, -c, "trap exit TERM; echo started >> /data/starts; sleep infinity & wait"]
    volumes: [data:/data]
volumes: { data: {} }
secrets: { token: { file: ./token } }
`;

/**
 * Deploys two versions of an app with the earlier release. Under load, the new CLI then upgrades the cluster, deploys a
 * third version, and after a prune rolls back to each of those that the earlier one recorded.
 */
export async function appFileScenario(
  cluster: UpgradedCluster,
  stage: Stage,
  { before, after, rate, progress }: RunOptions,
): Promise<Account[]> {
  const base = await stage.nodeImage();
  stage.ownImage(`${cluster.name}-web`);
  const change = (release: Release, command: string) =>
    cluster.run(release, [command, ...cluster.patience], progress);
  const deploy = async (release: Release, version: number) => {
    await writeFile(join(cluster.directory, 'Dockerfile'), dockerfile(cluster.name, base, version));
    await writeFile(join(cluster.directory, 'compose.yaml'), composeFile(cluster, base, version));
    await writeFile(join(cluster.directory, 'token'), `${version}`);
    await change(release, 'deploy');
  };
  await deploy(before, 1);
  await deploy(before, 2);

  const urls = await cluster.urls(after, '127.0.0.1');
  const upgrade = () => change(after, 'upgrade').then(() => cluster.requireSourcesOf(after));
  // The label spares the engine's other images.
  const prune = () =>
    stage.docker.pruneImages({ filters: { dangling: ['false'], label: [`app=${cluster.name}`] } });
  const steps = [
    { part: 'app file: the upgrade', version: 2, act: upgrade },
    { part: 'app file: a deploy', version: 3, act: () => deploy(after, 3) },
    {
      part: 'app file: a prune and a rollback',
      version: 2,
      act: () => prune().then(() => change(after, 'rollback')),
    },
    { part: 'app file: the second rollback', version: 1, act: () => change(after, 'rollback') },
  ];
  const accounts: Account[] = [];
  for (const [seed, { part, version, act }] of steps.entries()) {
    progress(part);
    const balancersStay = act !== upgrade;
    const load = await Load.start({ urls, rate, seed, ...(!balancersStay && { mix: REPEATABLE }) });
    try {
      await act();
    } finally {
      accounts.push(accountOf(part, (await load.stop()).ledger, { balancersStay }));
    }
    await requireVersion(cluster, after, urls[0], version);
  }
  progress(await cluster.run(after, ['releases']));
  return accounts;
}

/** @throws Error unless the image, the secret and the settings are of one version, and the store has never restarted */
async function requireVersion(
  cluster: UpgradedCluster,
  cli: Release,
  url: string,
  version: number,
): Promise<void> {
  const read = (service: string, path: string) => cluster.run(cli, ['exec', service, '--', 'cat', path]);
  const found = [
    JSON.parse(await read('web', '/demo/package.json')).version,
    await read('web', '/run/secrets/token'),
    (await request(url)).headers['x-version'],
  ].map(Number);
  if (found.some((each) => each !== version))
    throw new Error(
      `The image, the secret and the settings have the versions ${found}, instead of ${version}.`,
    );
  if ((await read('store', '/data/starts')) !== 'started\n') throw new Error('The store was restarted.');
}
