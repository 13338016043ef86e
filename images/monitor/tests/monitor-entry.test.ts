import { type Balancer, type ContainerOptions, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MonitoredApp, shell } from './monitored-app.ts';

const SOCKETS = '/var/lib/rollcall-ports';
const BIN = '/opt/rollcall/bin';

// The tests build on each other: each starts from the state that the previous one left.
let app: MonitoredApp;
let ha: Balancer;
let binds: string[];
let portHolder: TestContainer;
let nameHolder: TestContainer;

const startPart = (entrypoint: string[], options: Partial<ContainerOptions> = {}) =>
  app.cluster.stage.run({
    image: 'rollcall/haproxy',
    healthCheck: 'never',
    network: 'none',
    capDrop: ['ALL'],
    entrypoint,
    binds,
    ...options,
  });

beforeAll(async () => {
  app = await MonitoredApp.open('monitor-entry');
  const { cluster } = app;
  binds = [`${await cluster.stage.memoryVolume('ports')}:${SOCKETS}`];
  portHolder = await startPart([`${BIN}/hold-port`, '7848', `${SOCKETS}/0.0.0.0:80`]);
  nameHolder = await startPart([`${BIN}/hold-port`, '--name', `${SOCKETS}/name.web`]);
  const env = {
    ROLLCALL_HELD_PORTS: '7880=0.0.0.0:80',
    ROLLCALL_SERVICE_NAMES: 'on',
    ROLLCALL_PUBLISHED_PORTS: '7880',
    ROLLCALL_HTTPS: 'on',
  };
  [ha] = await Promise.all([
    cluster.balancer('ha', { binds, env }),
    cluster.web('s1', { env: { ROLLCALL_ROUTE: 'shop.localhost' } }),
  ]);
  await app.watch({
    services: [{ kind: 'service', service: 'web', nodes: ['s1'] }],
    balancers: [{ node: 'ha' }],
  });
});
afterAll(() => app?.cluster.close());

it('finds a stopped port holder and name holder, without causing reloads', async () => {
  const reloads = await ha.reloads();
  await app.silence(12);
  expect(await ha.reloads()).toBe(reloads);
  await Promise.all([portHolder.stop(), nameHolder.kill()]);
  await app.next('firing port 0.0.0.0:80', 'firing port web');
  await Promise.all([portHolder.start(), nameHolder.start()]);
  await app.next('resolved port 0.0.0.0:80', 'resolved port web');
});

it('finds a certificate that is about to expire', async () => {
  const install = (...days: number[]) => {
    const [from, to] = days.map((day) =>
      new Date(Date.now() + day * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, ''),
    );
    return shell(
      ha.container,
      `mkdir -p /etc/rollcall/certificates
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -not_before ${from} -not_after ${to} \\
        -subj /CN=shop -addext subjectAltName=DNS:shop.localhost -keyout - -out - > /etc/rollcall/certificates/shop.pem`,
    );
  };
  await install(-85, 5);
  expect(await app.next('firing certificate shop.localhost')).toEqual([
    expect.stringContaining('is not renewing'),
  ]);
  await install(-1, 5);
  await app.next('resolved certificate shop.localhost');
});

it('finds a stopped gateway, link or shared port holder', async () => {
  await app.tell({ quietSeconds: 600 });
  const options = {
    user: '0:0',
    binds: [...binds, `${await app.cluster.stage.memoryVolume('gateway')}:/var/lib/rollcall-gateway`],
  };
  const link = await startPart([`${BIN}/gateway`, 'link', 'shop'], options);
  const gateway = await startPart([`${BIN}/gateway`, 'run'], {
    ...options,
    capAdd: ['SETUID', 'SETGID', 'KILL'],
  });
  await shell(gateway, `${BIN}/gateway apply 'http 0.0.0.0:80\napp shop\ndefault shop'`);
  await until('the first pulse', async () => (await ha.container.list(SOCKETS)).includes('gateway.pulse'));
  await app.tell({ quietSeconds: 0 });
  await app.silence(72);
  for (const part of [gateway, link, portHolder]) {
    await part.stop();
    await app.next('firing gateway');
    await part.start();
    await app.next('resolved gateway');
    // A new monitor does not take the next outage for flapping.
    await app.monitor.container.restart();
  }
});
