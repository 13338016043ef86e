import { builtInTemplate } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Backend, holdRequest } from './backend/backend.ts';
import { balancerStatus, configServing, marked, untilServing, workerOf } from './backend/balancing.ts';
import { KeptConnection } from './backend/kept-connection.ts';

// The tests build on each other: each starts from the state that the previous one left.
let cluster: Cluster;
let ha: Balancer;
let s1: Backend;
/** Stays open over several reloads. */
let websocket: KeptConnection;

beforeAll(async () => {
  cluster = await Cluster.open('reload', AMPLE_TIME);
  ha = await cluster.balancer();
  s1 = await Backend.start(cluster, 's1');
  await untilServing(ha, 's1 UP');
});
afterAll(() => cluster?.close());

const template = (mark: string) => marked(builtInTemplate.text, mark);
const untilReloaded = (count: number) =>
  until(`${count} reloads`, () => balancerStatus(ha), { accept: ({ reloads }) => reloads.count === count });
const untilProblem = (expected: RegExp) =>
  until(`a problem like ${expected}`, async () => (await balancerStatus(ha)).templateProblem, {
    accept: (problem) => expected.test(problem ?? ''),
  });

it('a changed template is loaded, and connected clients lose no request', async () => {
  const worker = await workerOf(ha);
  const slow = holdRequest(ha);
  await s1.untilHeld(1);
  const kept = await KeptConnection.open(ha.url);
  expect(await kept.get('/')).toContain('200 OK');

  await ha.writeTemplate(template('first'));
  await untilReloaded(1);
  expect(await ha.config()).toContain('# first');
  expect(await workerOf(ha)).not.toBe(worker);

  const last = await kept.get('/');
  expect(last).toContain('200 OK');
  expect(last.toLowerCase()).toContain('connection: close');
  await kept.untilClosed();
  expect((await ha.get()).status).toBe(200);
  await s1.release();
  expect((await slow).status).toBe(200);
});

it('a node is not idle while a worker from before a reload has a request in flight', async () => {
  const slow = holdRequest(ha);
  await s1.untilHeld(1);
  await ha.writeTemplate(template('second'));
  await untilReloaded(2);

  expect(await s1.drain()).toEqual({ applied: true, inFlight: 1 });
  const idle = s1.idle();
  await s1.release();
  expect((await slow).status).toBe(200);
  expect(await idle).toEqual({ idle: true, inFlight: 0 });
});

it('a server in maintenance stays in maintenance after a reload', async () => {
  await untilServing(ha, 's1 MAINT');
  await ha.writeTemplate(template('third'));
  await untilReloaded(3);
  expect((await ha.stats()).map(({ server, status }) => `${server} ${status}`)).toEqual(['s1 MAINT']);
  await s1.announce('ready');
  await untilServing(ha, 's1 UP');
  websocket = await KeptConnection.open(ha.url);
  await websocket.upgrade('ROLLCALL=s1');
});

describe('the last working template stays in use, and the log has the reason, when a new one', () => {
  it.each([
    [
      'uses an unknown variable',
      '{{hardStopSecnds}}',
      /haproxy\.cfg\.hbs:\d+:\d+: "hardStopSecnds" has no value/,
    ],
    ['is rejected by HAProxy', 'frontend more\n  nonsense', /unknown keyword 'nonsense'/],
    [
      'binds an address that the node does not have',
      'frontend more from http\n  bind 192.0.2.1:8080\n  default_backend web',
      /cannot bind socket/,
    ],
  ])('%s', async (_, addition, problem) => {
    const before = { worker: await workerOf(ha), config: await configServing(ha, 's1') };
    await ha.writeTemplate(`${template('broken')}\n${addition}\n`);
    await untilProblem(problem);
    expect({ worker: await workerOf(ha), config: await ha.config() }).toEqual(before);
    expect((await ha.get()).status).toBe(200);
    await until('no problem of the node', () => ha.status(), {
      accept: (status) => status !== undefined && status.problem === undefined,
    });
    await until('the reason in the log', async () =>
      (await ha.container.logsJson('handler')).some((entry) =>
        problem.test(JSON.stringify(entry['err'] ?? '').replaceAll('\\"', '"')),
      ),
    );
  });

  it('has no "bind" line', async () => {
    await ha.writeTemplate('backend web\n  {{> servers}}\n');
    await untilProblem(/it has no "bind" line/);
    expect((await ha.get()).status).toBe(200);
  });

  it('meanwhile new servers are added to HAProxy and its file', async () => {
    await Backend.start(cluster, 's2');
    await untilServing(ha, 's1 UP', 's2 UP');
    await until('s2 in the file', () => ha.configured(), { accept: (servers) => servers.includes('s2') });
    expect(await ha.config()).toContain('# third');
  });

  it('a corrected template replaces it', async () => {
    await ha.writeTemplate(template('corrected'));
    await until('the corrected configuration', async () => (await ha.config()).includes('# corrected'));
    await until('no problem', () => balancerStatus(ha), {
      accept: ({ templateProblem }) => templateProblem === undefined,
    });
  });
});

it("a server that is added at run time gets the template's default-server settings", async () => {
  /** The connection limit of each server. */
  const limits = async () => {
    const [head = '', ...rows] = (await ha.runtime('show stat -1 4 -1'))
      .split('\n')
      .map((row) => row.split(','));
    return rows.flatMap((row) =>
      /^s\d$/.test(row[1] ?? '') ? `${row[1]} ${row[head.indexOf('slim')]}` : [],
    );
  };
  const own = template('own').replaceAll('  {{> servers}}', '  default-server maxconn 7\n  {{> servers}}');
  await ha.writeTemplate(own);
  await until('the template in the file', async () => (await ha.config()).includes('# own'));
  await until('the limit on both servers', limits, {
    accept: (found) => found.join() === 's1 7,s2 7',
  });
  const worker = await workerOf(ha);
  await Backend.start(cluster, 's3');
  await untilServing(ha, 's1 UP', 's2 UP', 's3 UP');
  expect(await limits()).toEqual(['s1 7', 's2 7', 's3 7']);
  expect(await workerOf(ha)).toBe(worker);
});

it('a websocket stays open over several reloads', async () => {
  websocket.write('still there');
  expect(await websocket.read(/still there/)).toContain('still there');
  websocket.end();
});
