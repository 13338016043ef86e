import { isDeepStrictEqual } from 'node:util';
import { builtInTemplate } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, request, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Backend, holdRequest } from './backend/backend.ts';
import { balancerStatus, configServing, marked, untilServing, workerOf } from './backend/balancing.ts';
import { KeptConnection } from './backend/kept-connection.ts';

let cluster: Cluster;
let ha: Balancer;
let s1: Backend;

beforeAll(async () => {
  cluster = await Cluster.open('haproxy', AMPLE_TIME);
  // The drain timeout leaves time for assertions while the balancer is stopping.
  ha = await cluster.balancer('ha', { env: { ROLLCALL_DRAIN_SECONDS: '600' } });
  s1 = await Backend.start(cluster, 's1');
  await untilServing(ha, 's1 UP');
});
afterAll(() => cluster?.close());

const stats = (path: string) => request(`http://127.0.0.1:${ha.container.port(1936)}${path}`);

describe('the ports for operators', () => {
  it('serve a stats page with the servers', async () => {
    expect((await stats('/')).text()).toContain('s1');
  });
  it('serve metrics for Prometheus', async () => {
    expect((await stats('/metrics')).text()).toMatch(
      /^haproxy_server_status\{proxy="web",server="s1",state="UP"\} 1$/m,
    );
  });
  it('offer the runtime API by TCP only when ROLLCALL_ADMIN_PORT is set', async () => {
    expect(await ha.config()).not.toContain('stats socket');
    const open = await cluster.balancer('open', {
      ports: [80, 1936, 9999],
      env: { ROLLCALL_ADMIN_PORT: '9999' },
    });
    await untilServing(open, 's1 UP');
    const admin = await KeptConnection.open(`http://127.0.0.1:${open.container.port(9999)}`);
    admin.write('show servers state web\n');
    expect(await admin.read(/\n\n/)).toContain('web 1 s1 ');
    await open.container.stop();
  });
});

describe('a manual change is corrected', () => {
  /** Name, address, states, weight and port of each server. */
  const servers = async () =>
    (await ha.runtime('show servers state web')).match(/^\d+ web .*/gm)?.map((line) => {
      const cells = line.split(' ');
      return [...cells.slice(3, 8), cells[18]].join(' ');
    });
  const corrections = async () =>
    (await ha.container.logsJson('handler')).filter(({ msg }) => String(msg).includes('correcting it'))
      .length;

  // One call for both commands: the handler could correct the first before the second arrives.
  it.each([
    ['a server was taken out', 'set server web/s1 state maint'],
    ['a server was drained', 'set server web/s1 state drain'],
    ['a weight was changed', 'set server web/s1 weight 7'],
    ['an address was changed', 'set server web/s1 addr 127.0.0.1 port 1'],
    ['a check was turned off', 'disable health web/s1'],
    ['a server was deleted', 'set server web/s1 state maint; @1 del server web/s1'],
    ['a server was added', 'add server web/unknown 127.0.0.1:1 weight 100; @1 enable server web/unknown'],
  ])('%s', async (_, command) => {
    const before = await corrections();
    const expected = [`s1 ${s1.node.container.address} 2 0 1 3000`];
    await ha.runtime(command);
    await until('a correction in the log', corrections, { accept: (now) => now > before });
    await until('HAProxy as before', servers, { accept: (now) => isDeepStrictEqual(now, expected) });
    await untilServing(ha, 's1 UP');
  });

  it('the file was changed', async () => {
    const before = await configServing(ha, 's1');
    await ha.container.exec(['sh', '-c', 'echo nonsense >> /usr/local/etc/haproxy/haproxy.cfg']);
    await until('the file as before', () => ha.config(), { accept: (now) => now === before });
    expect((await balancerStatus(ha)).reloads.count).toBe(0);
  });
});

it('a restarted HAProxy serves from its last servers, even without a handler', async () => {
  const worker = await workerOf(ha);
  await configServing(ha, 's1');
  await ha.signalService('handler', 'p');
  try {
    await ha.killService('haproxy');
    await until('a new worker', () => workerOf(ha), { accept: (now) => now !== worker });
    expect((await ha.get()).json()).toMatchObject({ node: 's1' });
  } finally {
    await ha.signalService('handler', 'c');
  }
  await untilServing(ha, 's1 UP');
});

it('serves after a restart of its handler', async () => {
  await ha.container.exec(['s6-svc', '-r', '/run/rollcall/scandir/handler']);
  await until('the handler to start again', async () => {
    const log = await ha.container.logsJson('handler');
    return log.filter(({ msg }) => msg === 'started').length > 1;
  });
  await untilServing(ha, 's1 UP');
});

it('completes the requests in flight when it is stopped, and accepts no new ones', async () => {
  const slow = holdRequest(ha);
  await s1.untilHeld(1);
  const stopped = ha.container.stop({ timeoutSeconds: 700 });
  await until('no new connection', () =>
    ha.get().then(
      () => false,
      () => true,
    ),
  );
  await s1.release();
  expect((await slow).status).toBe(200);
  expect(await stopped).toBe(0);
  await ha.container.start();
  await untilServing(ha, 's1 UP');
});

it('reports a limit of open files that is too low', async () => {
  const small = await cluster.balancer('small', { ulimits: { nofile: 200 } });
  await until('the problem', async () => (await small.status())?.problem, {
    accept: (problem) => /needs \d+ open files, .* is 200\./.test(problem ?? ''),
  });
  await small.container.stop();
});

describe('a first template that HAProxy cannot start with', () => {
  it("is the node's problem until it is corrected", async () => {
    const template = (port: string) =>
      marked(builtInTemplate.text, 'own').replace('bind *:{{webPort}}', `bind ${port}`);
    const late = await cluster.balancer('late', {
      files: { '/etc/rollcall/haproxy.cfg.hbs': template('192.0.2.1:80') },
    });
    await until('the problem', async () => (await late.status())?.problem, {
      accept: (problem) => /haproxy\.cfg\.hbs/.test(problem ?? ''),
    });
    await late.writeTemplate(template('*:{{webPort}}'));
    await untilServing(late, 's1 UP');
    await until('no problem', async () => (await late.status())?.problem === undefined);
    expect(await late.container.stop()).toBe(0);
  });
});
