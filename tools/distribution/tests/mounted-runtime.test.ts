import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { hostImage, NestedEngine, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { HTTPD, openSmallApp, type SmallApp } from './small-app.ts';

const QUICK = '--watch 0 --ready-limit 200';
const SUCCESS = /exit 0\n$/;

let app: SmallApp;
beforeAll(async () => {
  app = await openSmallApp('mounted');
});
afterAll(() => app.close());

async function deploy(keys: object = {}, others: object = {}) {
  const web = { image: app.image, deploy: { replicas: 1 }, 'x-rollcall': { route: '/' }, ...keys };
  await app.write({ services: { web, ...others } });
  expect(await app.rollcall(`deploy ${QUICK}`)).toMatch(SUCCESS);
}

async function node() {
  const label = [`rollcall.cluster=${app.name}`, 'rollcall.service=web'];
  const [found] = await app.stage.docker.listContainers({ filters: { label } });
  return app.stage.docker.getContainer(String(found?.Id));
}

const untilServed = () => until('the app', () => app.get('/'), { accept: (text) => text === 'home' });

test('a node runs the unchanged image, with a runtime that even root cannot change', async () => {
  await deploy({ user: '0' });
  expect(await app.get('/')).toBe('home');
  expect((await (await node()).inspect()).Image).toBe(
    (await app.stage.docker.getImage(app.image).inspect()).Id,
  );
  expect(await app.rollcall('exec web -- touch /opt/rollcall/bin/node /opt/s6/x')).toMatch(
    /Read-only.*Read-only/s,
  );
  expect(await app.rollcall('deploy --dry-run')).toMatch(/no changes/i);
});

test("a read-only node of another user survives a restart, and `ps` shows Docker's restarts", async () => {
  await deploy({ read_only: true });
  await app.rollcall('exec web -- kill 1');
  await until('the restart', () => app.rollcall('ps'), {
    accept: (text) => text.includes('running, 1 restart'),
  });
  await untilServed();
  expect(await app.rollcall('logs web')).not.toMatch(/cannot be written/);
  expect(await app.rollcall('run web -- id -u')).toMatch(/1000\nexit 0/);
});

test("the image's entrypoint, health check and stop signal apply, and the service's check replaces the image's", async () => {
  const script = 'trap \\"echo got-usr1; exit\\" USR1; $0 $* & wait';
  const image = await app.stage.image(
    `${app.name}-settings`,
    `${HTTPD}\nENTRYPOINT ["sh", "-c", "${script}"]\nSTOPSIGNAL SIGUSR1\nHEALTHCHECK CMD echo image > /app/check`,
  );
  await deploy({ image });
  expect(await app.get('/check')).toBe('image');
  await deploy({ image, healthcheck: { test: 'echo service > /app/other' } });
  expect([await app.get('/check'), await app.get('/other')]).toEqual([404, 'service']);
  const container = await node();
  await container.stop();
  expect(String(await container.logs({ stdout: true }))).toContain('got-usr1');
});

test("a host directory at /var/log gets none of the runtime's files, and a job can record its runs", async () => {
  const logs = join(app.terminal.directory, 'logs');
  await mkdir(logs);
  const job = {
    image: app.image,
    read_only: true,
    command: 'echo has-run',
    'x-rollcall': { schedule: '0 0 1 1 *' },
  };
  await deploy({ volumes: [`${logs}:/var/log`] }, { job });
  expect(await readdir(logs)).toEqual([]);
  expect(await app.rollcall('jobs job --run')).toMatch(SUCCESS);
});

test('concurrent exports complete a half-filled volume, which then equals rollcall/runtime', async () => {
  const list =
    'find . ! -type d ! -path "./s6-*" ! -path ./app | sort | while read -r f; do stat -c "%n %a %s" $f; done';
  const output = async (image: string, script: string) => {
    const container = await app.stage.run({
      image,
      user: '0',
      entrypoint: ['/opt/rollcall/bin/busybox', 'sh', '-ec', script],
    });
    expect(await container.waitForExit()).toBe(0);
    return await container.logs();
  };
  const run = '/opt/rollcall/bin/export-runtime /volume';
  const exported = await output(
    'rollcall/haproxy',
    `mkdir -p /volume/bin; cd /volume; echo cut > bin/node; ${run} & ${run}; wait $!; ${list}`,
  );
  expect(exported).toEqual(await output('rollcall/runtime', `cd /opt/rollcall; ${list}`));
});

// https://github.com/kubevirt/kubevirt/issues/8639
test('the image is wrapped on a server whose volumes have noexec', async () => {
  const host = await NestedEngine.start(app.stage, {
    image: await hostImage(app.stage),
    prepare: 'mkdir /var/lib/docker/volumes; mount -t tmpfs -o noexec tmpfs /var/lib/docker/volumes',
  });
  await host.load(
    await app.stage.docker.getImages({
      names: [app.image, 'rollcall/haproxy:latest', 'rollcall/runtime:latest'],
    }),
  );
  await app.write({ services: { web: { image: app.image, 'x-rollcall': { route: '/' } } } });
  expect(await app.terminal.run(`DOCKER_HOST=${host.address} rollcall deploy ${QUICK} 2>&1`)).toMatch(
    /added the Rollcall runtime.*runs release 1/s,
  );
});
