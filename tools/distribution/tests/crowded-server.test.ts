/** Several apps and a preview on a server with Docker's default address pools, over SSH. */

import { mkdir, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import {
  dockerCommand,
  dockerTool,
  outerEnvironment,
  RemoteServer,
  request,
  SERVER_IMAGES,
  Stage,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { randomLetters, removeNamed } from './named.ts';
import { DATA_PATHS, writePreviewApp } from './preview-app.ts';
import { Terminal } from './terminal.ts';

const DEPLOY = 'rollcall deploy --watch 0 --ready-limit 600';
const NETWORKS = Array.from({ length: 17 }, (_, index) => `n${index}`);

// The tests build on each other.
const name = `shop${randomLetters()}`;
/** An app whose name looks like that of a preview. */
const lookalike = `${name}--blue`;
let stage: Stage;
let server: RemoteServer;
let terminal: Terminal;

beforeAll(async () => {
  stage = await Stage.open('crowded-server');
  const [image, compose, started] = await Promise.all([
    stage.nodeImage(),
    dockerTool('docker-compose'),
    RemoteServer.start(stage, { ports: [80], images: SERVER_IMAGES }),
  ]);
  server = started;
  await server.load(await stage.docker.getImage(image).get());
  terminal = await Terminal.withCli(await stage.directory(), {
    DOCKER_CONFIG: dirname(dirname(compose)),
    PATH: [server.bin, outerEnvironment()['PATH'], dirname(await dockerCommand())].join(delimiter),
  });
  await writePreviewApp(terminal.directory, {
    name,
    image,
    keys: 'host: server',
    data: '/srv/shop',
    databasePort: '5432',
  });
  for (const app of ['blog', lookalike]) {
    const file = {
      name: app,
      'x-rollcall': { host: 'server' },
      services: {
        web: { image: 'rollcall/webapp', 'x-rollcall': { route: `${app}.test`, port: 3000 } },
        idle: { image: 'rollcall/webapp', command: ['true'], scale: 0, networks: NETWORKS },
      },
      networks: Object.fromEntries(NETWORKS.map((each) => [each, {}])),
    };
    await mkdir(join(terminal.directory, app));
    await writeFile(join(terminal.directory, app, 'compose.yaml'), JSON.stringify(file));
  }
  await server.shell(
    `docker volume create ${name}-external && docker network create --subnet 192.168.9.0/24 ${name}-external`,
  );
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, name);
  await stage?.close();
});

const get = (host: string) => request(`http://127.0.0.1:${server.port(80)}/`, { headers: { host } });

test("the first app deploys after other networks have used up Docker's pools", async () => {
  const filling = 'for n in $(seq 40); do docker network create filler$n 2>&1 || break; done';
  expect(await server.shell(filling)).toContain('address pool');
  await terminal.run(`${DEPLOY} --yes`);
  expect((await get('shop.test')).status).toBe(200);
  await server.shell('docker network rm $(docker network ls --quiet --filter name=filler)');
});

test("two apps deploy at once, past Docker's limit and around the host's routes", async () => {
  await server.shell(`docker run --rm --network host --cap-add NET_ADMIN --user 0 --entrypoint /opt/rollcall/bin/busybox \\
    rollcall/haproxy ip route add 172.18.200.0/24 dev lo table 52`);
  await Promise.all(['blog', lookalike].map((app) => terminal.run(`cd ${app} && ${DEPLOY}`)));
  const subnets = await server.shell(
    `docker network inspect --format '{{range .IPAM.Config}}{{.Subnet}}{{end}}' $(docker network ls --quiet)`,
  );
  expect(subnets.match(/\/22/g)?.length).toBeGreaterThan(2 * NETWORKS.length);
  expect(subnets).not.toContain('172.18.');
  expect([(await get('blog.test')).status, (await get(`${lookalike}.test`)).status]).toEqual([200, 200]);
  const ports = await server.shell('docker ps --format {{.Ports}}');
  expect(ports.match(/127\.0\.0\.1:(1936|2\d{4})->/g)).toHaveLength(3);
});

test("a preview needs none of production's files, and apps lists it", async () => {
  await terminal.run(
    `sed -i 's|".:/site:ro"|&, ./web.env:/web.env|; s|{ .: config|&, ./web.env: config|' compose.yaml`,
  );
  await terminal.run('rm .env web.env key.txt && echo DOMAIN=shop.test >> .env.preview');
  expect(await terminal.run(`${DEPLOY} --preview pr-1`)).toContain('Preview URL: http://pr-1.shop.test\n');
  expect((await get('pr-1.shop.test')).json()).toMatchObject({ PASSWORD: 'test-password' });
  await terminal.run(`rollcall exec db --preview pr-1 -- sh -c 'echo test | tee ${DATA_PATHS}'`);

  expect(await terminal.run('rollcall exec web --preview pr-1 -- cat /web.env')).toContain('test-password');

  await server.shell('docker stop blog-ha');
  const listed = await terminal.run('rollcall apps');
  expect(listed).toMatch(/^blog +blog\.test +1 +down +\d+ MiB$/m);
  expect(listed).toMatch(/--pr-1 +pr-1\.shop\.test +1 +healthy +\d+ MiB +pr-1, expires in 6 d$/m);
  expect(JSON.parse(await terminal.run('cd / && rollcall apps --host server --json'))).toHaveLength(4);
});

test('dashboard serves concurrent requests over SSH', async () => {
  const running = terminal.run('rollcall dashboard > url & echo $! > pid; wait $! || true');
  try {
    const url = await until('the URL', () => terminal.run('grep http url'), { limitMs: 120_000 });
    const responses = await Promise.all(Array.from({ length: 6 }, () => request(url.trim())));
    expect(responses.map(({ status }) => status)).toEqual(Array(6).fill(200));
  } finally {
    await terminal.run('kill $(cat pid)');
    await running;
  }
});

test('down removes a preview entirely, but not an app that is named like one', async () => {
  for (const command of [DEPLOY, 'rollcall down'])
    await expect(terminal.run(`${command} --yes --preview blue`)).rejects.toThrow('PREVIEW_CONFLICT');
  await terminal.run('rollcall down --preview pr-1');
  expect(
    await server.shell('docker ps --all; docker volume ls; docker network ls; docker images'),
  ).not.toContain('pr-1');
  expect(await server.shell('find /srv/shop -type f -size +0')).toBe('');
  expect([(await get('shop.test')).status, (await get('pr-1.shop.test')).status]).toEqual([200, 503]);
});
