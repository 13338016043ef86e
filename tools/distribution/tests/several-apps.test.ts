/** Several apps share a server, whose first app an earlier release has deployed. */
import { delimiter, dirname } from 'node:path';
import { connectEngine } from '@rollcall/engine';
import {
  AcmeServer,
  CHROMIUM,
  dockerCommand,
  outerEnvironment,
  RemoteServer,
  Stage,
  until,
} from '@rollcall/testkit';
import { earlierReleaseAlongside, type Release } from '@rollcall/upgrade';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { DEPLOY, NeighborApp, neighborImage } from './neighbor-app.ts';
import { workspace } from './packed.ts';
import { type Sites, Visitors } from './visitors.ts';

/** The last release without a gateway. */
const EARLIER = 'e4f282e';
const IMAGES = ['rollcall/haproxy', 'rollcall/runtime'];
const hostOf = (app: string) => `${app === 'preview' ? 'pr-42.shop' : app}.rollcall.test`;
const sites = (...apps: string[]): Sites =>
  Object.fromEntries(apps.map((app) => [`https://${hostOf(app)}`, app]));
/** Only the balancer that has a host's certificate redirects its HTTP requests. */
const REDIRECT = 'status 308';
const redirects = (...apps: string[]): Sites =>
  Object.fromEntries(apps.map((app) => [`http://${hostOf(app)}`, REDIRECT]));
const ALL = ['shop', 'blog', 'wiki', 'preview'];

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let earlier: Release;
let network: string;
let server: RemoteServer;
let shop: NeighborApp;
let blog: NeighborApp;
let wiki: NeighborApp;
const visitors = new Visitors((port) => server.port(port));

beforeAll(async () => {
  const engine = await connectEngine({ workspace });
  earlier = await earlierReleaseAlongside(workspace, EARLIER, engine, console.log);
  stage = await Stage.open('several-apps');
  network = await stage.network();
  const [image, ca, started] = await Promise.all([
    neighborImage(stage, 'app'),
    AcmeServer.start({ stage, network }),
    RemoteServer.start(stage, {
      ports: [80, 443],
      network,
      aliases: ALL.map(hostOf),
      dataDirectory: await stage.directory(),
    }),
  ]);
  server = started;
  const { tag } = earlier;
  await server.load(
    await stage.docker.getImages({ names: [image, ...IMAGES.map((each) => `${each}:${tag}`)] }),
  );
  for (const each of IMAGES) await server.shell(`docker tag ${each}:${tag} ${each}`);
  const { ROLLCALL_HTTPS: _isOn, ...variables } = ca.variables;
  const PATH = [server.bin, outerEnvironment()['PATH'], dirname(await dockerCommand())].join(delimiter);
  const open = (name: string) => {
    const env = {
      ...variables,
      ...(name === 'wiki' && { ROLLCALL_QUIC: 'on' }),
    };
    const keys = { host: server.host, https: true, 'balancer-env': env };
    return NeighborApp.open(stage, { name, image, route: hostOf(name), keys }, { PATH });
  };
  [shop, blog, wiki] = await Promise.all([open('shop'), open('blog'), open('wiki')]);
}, 1_800_000);

afterAll(() => stage?.close());

test('the first app runs without a gateway', async () => {
  await shop.succeed(DEPLOY, `node ${earlier.program}`);
  await visitors.untilServed(redirects('shop'));
  expect(await server.shell('docker ps --all; docker volume ls')).not.toMatch(/rollcall\.(gateway|link)/);
});

test('an app of the earlier release must be upgraded first, which loses no request', async () => {
  expect(await blog.run(DEPLOY)).toContain('the balancers of the app "shop" are too old to share port 80');
  await visitors.during(sites('shop'), () => shop.succeed('upgrade --watch 0 --ready-limit 300'));
});

test('two apps arrive at once, and then a preview', async () => {
  const [, output] = await visitors.during({ ...sites('shop'), ...redirects('shop') }, () =>
    Promise.all([blog.succeed(DEPLOY), wiki.succeed(DEPLOY)]),
  );
  expect(output).toMatch(/disable +HTTP\/3 +apps cannot share UDP port 443/);
  await visitors.untilServed(sites('blog', 'wiki'));
  await shop.terminal.run('echo APP=preview > .env.preview');
  await visitors.during(sites('shop', 'blog', 'wiki'), () => shop.succeed(`${DEPLOY} --preview pr-42`));
  await visitors.untilServed(redirects(...ALL));
  for (const app of [shop, blog, wiki])
    await until('a certificate from the CA', () => app.run('ps --json'), {
      accept: (text) => text.includes('Pebble'),
    });
});

test('one connection alternates between the apps, but not one that has the certificate of one', async () => {
  const apps = [...ALL, ...ALL, ...ALL];
  expect(await visitors.onOneConnection(apps.map((app) => `http://${hostOf(app)}`))).toEqual(
    apps.map(() => REDIRECT),
  );
  expect(await visitors.get(`https://${hostOf('blog')}`, { servername: hostOf('shop') })).toBe('status 421');
});

test('Chromium gets HTTP/2 and a WebSocket from each app, which sees its address', async () => {
  const image = await stage.image('chromium', CHROMIUM);
  const browser = await stage.run({ image, network, cmd: ['sleep', 'infinity'] });
  for (const app of ['shop', 'blog']) {
    const { stdout } = await browser.exec([
      ...['timeout', '120', 'chromium', '--headless', '--no-sandbox', '--disable-background-networking'],
      ...[
        '--disable-dev-shm-usage',
        '--ignore-certificate-errors',
        '--dump-dom',
        `https://${hostOf(app)}/page`,
      ],
    ]);
    expect(stdout).toContain(`<p>${app} ${browser.address} h2</p>`);
  }
});

test("an app reaches its own database, and none of another's containers or volumes", async () => {
  const call = (app: string, target: string) => visitors.get(`https://${hostOf(app)}/call/${target}`);
  for (const app of ALL) expect(await call(app, 'db:3000')).toBe(`db of ${app}`);
  const addressOf = (container: string) =>
    server.shell(
      `docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' ${container}`,
    );
  const targets = [
    'shop-db1.:3000',
    `${await addressOf('shop-db1')}:3000`,
    `${await addressOf('shop-ha')}:1936`,
  ];
  const from = (app: string) => Promise.all(targets.map((target) => call(app, target)));
  expect(await from('shop')).not.toContain('unreachable');
  for (const app of ['blog', 'preview']) expect(await from(app)).toEqual(targets.map(() => 'unreachable'));
  const volumes = await server.shell(`docker inspect --format '{{range .Mounts}}{{.Name}} {{end}}' blog-ha`);
  expect(volumes.split(' ').sort()).toEqual([
    'blog-certificates',
    'rollcall.ports.blog',
    'rollcall.stats.blog',
  ]);
});

test('one app replaces its balancer and its nodes while the deploy of another fails', async () => {
  await wiki.configure({ web: { command: ['node', '--eval', 'process.exit(1)'] } });
  await blog.configure({ web: { labels: { version: '2' } } });
  const replace = async () => {
    await blog.succeed('deploy --watch 2 --ready-limit 300');
    await blog.succeed('restart ha --ready-limit 300');
  };
  const [failed] = await visitors.during(sites(...ALL), () => Promise.all([wiki.run(DEPLOY), replace()]));
  expect(failed).toContain('The app runs release 1.');
  await wiki.configure();
});

test('all apps return after a reboot', async () => {
  await server.reboot();
  await visitors.untilServed(sites(...ALL));
  expect(await visitors.onOneConnection(ALL.map((app) => `http://${hostOf(app)}`))).toEqual(
    ALL.map(() => REDIRECT),
  );
});

test('an app that is stopped keeps its host name', async () => {
  await visitors.during(sites('shop', 'blog'), () =>
    server.shell('docker kill $(docker ps --quiet --filter label=rollcall.cluster=wiki)'),
  );
  await blog.configure({ route: hostOf('wiki') });
  expect(await blog.run(DEPLOY)).toContain('belongs to the app "wiki" [HOST_TAKEN]');
  await blog.configure();
});

test('the apps go without a loss to the others, and the last one leaves nothing behind', async () => {
  await visitors.during(sites('blog'), async () => {
    await shop.succeed('down --preview pr-42');
    await Promise.all([shop.succeed('down --volumes'), wiki.succeed('down --volumes')]);
  });
  await blog.succeed('down --volumes');
  const list =
    "docker ps --all --format '{{.Names}}'; docker volume ls --quiet; docker network ls --quiet --filter type=custom";
  expect(await server.shell(list)).toBe('');
});

test('two apps arrive on an empty server at once', async () => {
  await Promise.all([shop.succeed(DEPLOY), blog.succeed(DEPLOY)]);
  await visitors.untilServed(sites('shop', 'blog'));
});
