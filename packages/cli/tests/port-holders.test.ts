import { once } from 'node:events';
import { connect } from 'node:net';
import { archiveOf, execIn } from '@rollcall/docker';
import { AMPLE_TIME, request, Stage, threeFreePorts, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ClusterUnderTest } from './cluster-under-test.ts';
import { postsDuring, type Sender } from './posts.ts';

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let cluster: ClusterUnderTest;
let plain: Sender;
let secure: Sender;
let brokenStandIn: Awaited<ReturnType<ReturnType<typeof container>['inspect']>>;

const HOST = 'shop.localhost';
const ample = Object.entries(AMPLE_TIME).flatMap((entry) => ['--balancer-env', entry.join('=')]);

beforeAll(async () => {
  stage = await Stage.open('cli-holders');
  cluster = await ClusterUnderTest.open(stage);
  plain = { url: `http://127.0.0.1:${cluster.http}`, host: '127.0.0.1' };
  const earlier = await stage.image('earlier', 'FROM rollcall/haproxy\nLABEL rollcall.port-holders=absent');
  await cluster.up('--nodes', '1', '--route', `/,${HOST}`, '--balancer-image', earlier, ...ample);
}, 900_000);

afterAll(async () => {
  await cluster?.close();
  if (cluster) await stage.docker.getVolume(`${cluster.name}-certificates`).remove({ force: true });
  await stage?.close();
});

const container = (node: string) => stage.docker.getContainer(`${cluster.name}-${node}`);
const holder = (port: string) => stage.docker.getContainer(`rollcall.port.${cluster.name}.${port}`);
const status = async (host: string) => (await request(plain.url, { headers: { host } })).status;

it('a balancer that publishes its own ports moves to holders after a warning, and keeps its state', async () => {
  await cluster.up('--service', 'away', '--nodes', '1', '--route', 'away.test');
  await cluster.succeed('scale', '0', '--service', 'away');
  await cluster.up('--service', 'closed', '--nodes', '1', '--route', 'closed.test');
  await cluster.succeed('maintenance', 'closed');
  const { code, stderr } = await cluster.run('up', '--balancer-image', 'rollcall/haproxy');
  expect(code, stderr).toBe(0);
  expect(stderr).toMatch(/the ports of ha will close for a few seconds.* ha +stopped/s);
  expect(await Promise.all(['127.0.0.1', 'away.test', 'closed.test'].map(status))).toEqual([200, 503, 503]);
});

it('enabling HTTPS loses no request', async () => {
  const [httpsPort] = await threeFreePorts();
  const enable = () => cluster.up('--https', '--https-port', httpsPort);
  expect(await postsDuring([plain], enable)).toEqual([['200']]);
  const ca = (await execIn(container('ha'), ['cat', '/run/rollcall/local-ca.pem'])).stdout;
  secure = { url: `https://127.0.0.1:${httpsPort}`, host: HOST, ca };
  await until('the certificate', () => postsDuring([secure], async () => undefined), {
    accept: ([outcomes]) => outcomes?.[0] === '200',
  });
});

it('a new variable and a new port change no response, on new and kept connections', async () => {
  const others = ['away.test', 'closed.test'].map((host) => ({ ...plain, host }));
  const senders = [plain, secure, { ...secure, keepAlive: true }, ...others];
  let stderr = '';
  const outcomes = await postsDuring(senders, async () => {
    ({ stderr } = await cluster.run(
      'up',
      '--balancer-env',
      'ROLLCALL_ACCESS_LOG=on',
      '--publish',
      cluster.tcp,
    ));
  });
  expect(stderr).toMatch(/ha-next +stopped and removed/);
  expect(stderr).not.toContain('will close');
  expect(outcomes).toEqual([['200'], ['200'], ['200'], ['503'], ['503']]);
});

it('a held port without a route closes its connections', async () => {
  const socket = connect(Number(cluster.tcp), '127.0.0.1').resume();
  // The engine's proxy turns the reset into an orderly close, if it is in between.
  const outcome = await once(socket, 'end').then(
    () => 'closed',
    ({ code }) => code,
  );
  socket.destroy();
  expect(['closed', 'ECONNRESET']).toContain(outcome);
});

it('the balancer sees the address of a client', async () => {
  const address = async (each: ReturnType<typeof container>) =>
    (await each.inspect()).NetworkSettings.Networks[cluster.name]?.IPAddress;
  const url = `http://${await address(holder(cluster.http))}:7848/health?from=s1`;
  const script = `require('node:http').get('${url}', { agent: false }, (response) => response.resume())`;
  await execIn(container('s1'), ['node', '-e', script]);
  const line = await until('the log line', async () =>
    (await cluster.succeed('logs', 'ha', '--tail', 'all'))
      .split('\n')
      .find((each) => each.includes('/health')),
  );
  expect(line).toContain(`"${await address(container('s1'))}"`);
});

it('a configuration that does not work leaves the balancer untouched', async () => {
  const before = await cluster.containers();
  let stderr = '';
  const outcomes = await postsDuring([secure], async () => {
    ({ stderr } = await cluster.run('up', '--balancer-env', 'ROLLCALL_WAIT_SECONDS=never'));
  });
  expect(stderr).toContain('ha was not replaced');
  expect(outcomes).toEqual([['200']]);
  expect(await cluster.containers()).toEqual(before);
});

it('a balancer that cannot join the cluster accepts no client, and Ctrl-C removes it', async () => {
  const otherKey = Buffer.alloc(32, 1).toString('base64');
  const stranger = await stage.image(
    'stranger',
    `FROM rollcall/haproxy\nENV ROLLCALL_GOSSIP_KEY=${otherKey}`,
  );
  const before = await cluster.containers();
  const outcomes = await postsDuring([plain], async () => {
    const command = cluster.start('up', '--balancer-image', stranger);
    await until('the stand-in to run HAProxy', async () =>
      (await cluster.run('logs', 'ha-next', '--tail=all', '--current')).stdout.includes('Loading success'),
    );
    const readStatus = async () =>
      (await execIn(container('ha-next'), ['cat', '/run/rollcall/status.json'])).stdout;
    await until('its status', readStatus, { accept: (text) => text.includes('acceptsHeldPorts') });
    // It opens the ports within a few passes if it does not wait for the cluster.
    for (let sent = 0; sent < 500; sent++) expect(await status('127.0.0.1')).toBe(200);
    expect(await readStatus()).toMatch(/"acceptsHeldPorts": ?false/);
    brokenStandIn = await container('ha-next').inspect();
    command.interrupt();
    await command.outcome;
  });
  expect(outcomes).toEqual([['200']]);
  expect(await cluster.containers()).toEqual(before);
});

it('a broken stand-in that a killed command left does not block the next deploy', async () => {
  const { Name: name, Config, HostConfig } = brokenStandIn;
  const leftover = await stage.docker.createContainer({ ...Config, HostConfig, name });
  await leftover.putArchive(archiveOf({ 'nodes/.others-serve': { content: '' } }), { path: '/' });
  await leftover.start();
  const resume = () => cluster.up('--nodes', '2', '--balancer-env', 'ROLLCALL_WAIT_SECONDS=9');
  expect(await postsDuring([plain], resume)).toEqual([['200']]);
});

it("a balancer that cannot take a running holder's socket does not replace one that has it", async () => {
  const setMode = async (mode: string) => {
    const { Args } = await holder(cluster.http).inspect();
    const chmod = ['chmod', mode, String(Args.at(-1))];
    expect(await execIn(holder(cluster.http), chmod)).toMatchObject({ exitCode: 0 });
  };
  const before = await cluster.containers();
  await setMode('0');
  const outcomes = await postsDuring([plain], async () => {
    const command = cluster.start('up', '--balancer-env', 'ROLLCALL_WAIT_SECONDS=8');
    const status = await until(
      'the stand-in to try the holders',
      async () => (await execIn(container('ha-next'), ['cat', '/run/rollcall/status.json'])).stdout,
      { accept: (text) => text.includes('the balancer is ready for clients') },
    );
    command.interrupt();
    await command.outcome;
    expect(status).toMatch(/"acceptsHeldPorts": ?false/);
  }).finally(() => setMode('777'));
  expect(outcomes).toEqual([['200']]);
  expect(await cluster.containers()).toEqual(before);
});

it('clients wait while the balancer restarts', async () => {
  expect(await postsDuring([plain, secure], () => container('ha').restart())).toEqual([['200'], ['200']]);
});

it('a holder that starts after its balancer is served, and ps reports one that is missing', async () => {
  await holder(cluster.http).stop();
  expect((await cluster.ps()).problems).toContainEqual({
    node: 'ha',
    problem: expect.stringContaining(`the holder of port ${cluster.http} is not running`),
  });
  await cluster.succeed('up');
  expect(await status('127.0.0.1')).toBe(200);
});

it('a second balancer serves the ports of the first while that is down', async () => {
  await cluster.succeed('up', '--balancers', '2');
  await container('ha').stop();
  expect(await postsDuring([plain, secure], async () => undefined)).toEqual([['200'], ['200']]);
  expect(await status('away.test')).toBe(503);
});

it('a custom template sees its own port, and still reloads after a reload that could not bind', async () => {
  const useTemplate = async (binds: string, body: string) => {
    const template = `defaults
  mode http
  timeout client 1m
  timeout connect 1m
  timeout server 1m
frontend own
  bind *:80 name public
  ${binds}
  http-request return status 200 content-type text/plain lf-string "${body} %[dst_port] %[so_name]"
  default_backend web
backend web
  {{> servers}}
`;
    await execIn(container('ha'), [
      'sh',
      '-c',
      'printf %s "$0" > /tmp/next && mv /tmp/next /tmp/own.hbs',
      template,
    ]);
  };
  const untilBody = (expected: string) =>
    until(expected, async () => (await request(plain.url)).text(), { accept: (body) => body === expected });
  const image = await stage.image(
    'own',
    'FROM rollcall/haproxy\nENV ROLLCALL_TEMPLATE=/tmp/own.hbs\nRUN printf "frontend own\\n bind *:80\\nbackend web\\n {{> servers}}\\n" > /tmp/own.hbs',
  );
  await cluster.succeed('down');
  await cluster.up('--nodes', '1', '--balancer-image', image);
  await useTemplate('', 'first');
  await untilBody('first 80 public');

  await useTemplate('bind 192.0.2.1:81', 'second');
  await until('the failed reload', async () =>
    (await cluster.succeed('logs', 'ha', '--tail', 'all')).includes('failed to reload'),
  );
  await useTemplate('', 'third');
  await untilBody('third 80 public');
});

it('down removes the holders and their volume', async () => {
  await cluster.succeed('down');
  expect(await cluster.leftovers()).toEqual([]);
  await expect(stage.docker.getVolume(`rollcall.ports.${cluster.name}`).inspect()).rejects.toThrow('404');
});
