import { setTimeout as pause } from 'node:timers/promises';
import { KINDS, type Kind, Load } from '@rollcall/churn';
import type { Engine } from '@rollcall/engine';
import { Stage, until } from '@rollcall/testkit';
import { type Account, accountOf } from './account.ts';
import { UpgradedCluster } from './cluster.ts';
import { type Release, useImages } from './release.ts';

export interface RunOptions {
  readonly engine: Engine;
  /** Its images are the current ones when the upgrade starts, so the new CLI has to obtain its own. */
  readonly before: Release;
  readonly after: Release;
  /** Requests per second, to each of two services. */
  readonly rate: number;
  /** How long nodes of both releases serve together, in each direction. */
  readonly togetherMs: number;
  readonly progress: (line: string) => void;
}

/** The idempotent kinds, which clients can retry on another balancer while one is being replaced. */
export const REPEATABLE = Object.fromEntries(
  Object.entries(KINDS).flatMap(([kind, { repeatable, share }]) => (repeatable ? [[kind, share]] : [])),
) as Partial<Record<Kind, number>>;

/** An app without the runtime. */
const PLAIN_APP = `FROM rollcall/debian:trixie
COPY --from=rollcall/runtime /opt/rollcall/bin/busybox /bin/busybox
RUN echo hello > /srv/index.html
EXPOSE 8000
CMD ["busybox", "httpd", "-f", "-p", "8000", "-h", "/srv"]
`;

/** Each balancer is replaced while the others keep serving. */
const BALANCERS = 2;

type Scenario = (cluster: UpgradedCluster, stage: Stage, options: RunOptions) => Promise<Account[]>;

/** Runs a scenario on a new cluster, which starts with the images of the earlier release. */
export async function run(options: RunOptions, scenario: Scenario = upScenario): Promise<Account[]> {
  const { engine, before, after, progress } = options;
  const stage = await Stage.open('upgrade');
  const cluster = await UpgradedCluster.open(stage, engine.host);
  try {
    await useImages(engine.docker, before);
    const accounts = await scenario(cluster, stage, options);
    progress(await cluster.run(after, ['ps']));
    return accounts;
  } finally {
    await useImages(engine.docker, after);
    await cluster.run(after, ['down', '--volumes', '--yes']);
    await stage.close();
  }
}

/**
 * Starts a cluster with one release, then upgrades its balancers, its nodes, a wrapped image and the only
 * sidecar of a service. Before and after the upgrade, a node of the other release serves in the cluster for a while.
 */
async function upScenario(cluster: UpgradedCluster, stage: Stage, options: RunOptions): Promise<Account[]> {
  const { before, after } = options;
  await startCluster(cluster, stage, before);
  return [
    await together(cluster, after, options, 'a new node in the old cluster'),
    ...(await upgrade(cluster, options)),
    await together(cluster, before, options, 'an old node in the new cluster'),
  ];
}

async function startCluster(cluster: UpgradedCluster, stage: Stage, release: Release): Promise<void> {
  const { ports, patience } = cluster;
  await cluster.run(release, [
    'up',
    '--balancers',
    `${BALANCERS}`,
    '--nodes',
    '3',
    ...['--http', ports.http, '--stats', ports.stats],
    ...patience,
  ]);
  const app = `${stage.id}-app`;
  // With a command, the image's entrypoint runs only that command and does not start Rollcall.
  const cmd = ['node', '/opt/rollcall/demo/server.js'];
  await stage.run({ image: 'rollcall/webapp', name: app, hostname: 'shop', cmd, healthCheck: 'never' });
  const service = ['--service', 'shop', '--route', 'localhost'];
  await cluster.run(release, ['add', app, '--name', 'shop', '--port', '3000', ...service, ...patience]);
  const plain = await stage.image('plain', PLAIN_APP);
  stage.ownImage(`${plain}:node`);
  const wrapped = ['--service', 'wrapped', '--route', 'wrapped.test', '--nodes', '1'];
  await cluster.run(release, ['up', '--image', plain, ...wrapped, ...patience]);
}

/** Starts a node of one release, lets it serve alongside nodes of the other, and stops it. */
async function together(
  cluster: UpgradedCluster,
  release: Release,
  { after, rate, togetherMs, progress }: RunOptions,
  part: string,
): Promise<Account> {
  progress(part);
  const load = await Load.start({ urls: await cluster.urls(after, '127.0.0.1'), rate, seed: 1 });
  const node = await cluster.join(release, 'guest');
  const served = () => [...load.ledger].some((record) => record.node === 'guest');
  await until('the node to serve', served, { limitMs: 600_000 });
  await pause(togetherMs);
  await node.stop({ timeoutSeconds: 120 });
  const { ledger } = await load.stop();
  return accountOf(part, ledger, { balancersStay: true });
}

async function upgrade(cluster: UpgradedCluster, { after, rate, progress }: RunOptions): Promise<Account[]> {
  progress('the upgrade');
  const urls = { web: await cluster.urls(after, '127.0.0.1'), shop: await cluster.urls(after, 'localhost') };
  const loads = await Promise.all([
    Load.start({ urls: urls.web, rate, seed: 2, mix: REPEATABLE }),
    Load.start({ urls: urls.shop, rate, seed: 3, mix: REPEATABLE }),
  ]);
  // These loads start once the balancers are replaced. They send every kind of request, and tolerate no
  // retries.
  const later: Promise<Load>[] = [];
  let replaced = 0;
  await cluster.run(after, ['upgrade', ...cluster.patience], (line) => {
    progress(line);
    if (!/^\s*ha\d*\s+ready\b/.test(line)) return;
    replaced += 1;
    if (replaced === BALANCERS) {
      later.push(
        Load.start({ urls: urls.web, rate, seed: 4 }),
        Load.start({ urls: urls.shop, rate, seed: 5 }),
      );
    }
  });
  const [web, shop, webLater, shopLater] = await Promise.all(
    [...loads, ...(await Promise.all(later))].map(async (load) => (await load.stop()).ledger),
  );
  await cluster.requireSourcesOf(after);
  return [
    accountOf('the upgrade: web', web ?? [], { balancersStay: false }),
    accountOf('the upgrade: the service of the sidecar', shop ?? [], { balancersStay: false }),
    accountOf('its nodes: web, with POST and websockets', webLater ?? [], { balancersStay: true }),
    accountOf('its sidecar, with POST and websockets', shopLater ?? [], { balancersStay: true }),
  ];
}
