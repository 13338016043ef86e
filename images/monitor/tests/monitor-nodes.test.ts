import { type Balancer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { MonitoredApp, shell } from './monitored-app.ts';

const SERVER = `require('node:http').createServer(({ url }, response) => response.writeHead(url === '/bad' ? 500 : 200).end()).listen(3000);`;
const balancers = [{ node: 'ha' }, { node: 'ha2' }];

let app: MonitoredApp;
let ha: Balancer;
let ha2: Balancer;
beforeAll(async () => {
  app = await MonitoredApp.open('monitor-nodes');
  [ha, ha2] = await Promise.all([app.cluster.balancer('ha'), app.cluster.balancer('ha2')]);
});
beforeEach(() => app.tell({ quietSeconds: 600, expected: { services: [], balancers: [] } }));
afterAll(() => app?.cluster.close());

async function underRequests<Result>(path: string, waiting: Promise<Result>): Promise<Result> {
  const timer = setInterval(() => void Promise.allSettled([ha.get(path), ha2.get(path)]), 100);
  return await waiting.finally(() => clearInterval(timer));
}

it('finds a worker that keeps crashing, but not one that exits on purpose or is drained', async () => {
  const worker = await app.startScript(
    'mail1',
    'until sleep 1; test -e /code; do :; done; code=$(cat /code); rm /code; exit $code',
  );
  await app.watch({ services: [{ kind: 'worker', service: 'mail', nodes: ['mail1'] }] });
  // The worker exits every six checks. After three runs of less than 30 s, its node would report it as down.
  await app.monitor.container.stop();
  await app.startMonitor({ intervalMs: 6_000 });
  await app.tell({ quietSeconds: 0 });
  const exit = async (code: number) => {
    await app.silence(0);
    await shell(worker.container, `echo ${code} > /next; mv /next /code`);
  };
  for (const code of [0, 1, 1, 1]) await exit(code);
  expect(await app.next('firing crash-loop mail')).toEqual(['mail is in a crash loop: mail1 keeps exiting.']);
  await app.monitor.container.stop();
  await app.startMonitor();
  await app.next('resolved crash-loop mail');
  await worker.signalService('handler', '1');
  await app.silence(18);
  await worker.container.stop();
  await app.next('firing down mail');
  await app.tell({ expected: { services: [], balancers: [] } });
  await app.next('resolved down mail');
});

it('finds a job that times out, and one whose node is gone', async () => {
  const env = { ROLLCALL_SCHEDULE: '*/5 * * * * *', ROLLCALL_SCHEDULE_TIMEOUT_SECONDS: '5' };
  const { container } = await app.startScript('report1', 'test ! -e /slow || exec sleep 60', env);
  await app.watch({ services: [{ kind: 'job', service: 'report', nodes: ['report1'] }] });
  await shell(container, 'touch /slow');
  expect(await app.next('firing job report')).toEqual([expect.stringMatching(/timed out\.$/)]);
  await shell(container, 'rm /slow');
  await app.next('resolved job report');
  await container.stop();
  expect(await app.next('firing job report')).toEqual(['report starts no runs: its node is not running.']);
  await container.start();
  await app.next('resolved job report');
});

it('adds up the errors of two balancers, and ignores those of a deploy, maintenance or an outage', async () => {
  const web = await app.cluster.web('s1', {
    files: { '/app/server.cjs': SERVER },
    env: { ROLLCALL_COMMAND: 'node /app/server.cjs' },
  });
  await app.watch({ services: [{ kind: 'service', service: 'web', nodes: ['s1'] }], balancers });
  await underRequests('/bad', app.next('firing errors web'));

  await app.tell({ quietSeconds: 600 });
  await web.container.stop();
  await app.silence(12);
  await web.container.start();
  await app.watch({ services: [{ kind: 'service', service: 'web', nodes: ['s1'] }], balancers });
  await underRequests('/', app.next('resolved errors web'));

  await shell(ha.container, '/opt/rollcall/bin/maintenance on web');
  await until('the maintenance page', async () => (await ha.get()).status === 503);
  await web.container.stop();
  await underRequests('/', app.silence(66));
  await shell(ha.container, '/opt/rollcall/bin/maintenance off web');
  await underRequests('/', app.next('firing down web'));
  await web.container.start();
  await app.next('resolved down web');
  await app.silence(18);
});

it('finds a lost balancer, and the loss of all, once a dead command has expired', async () => {
  await app.watch({ balancers });
  await app.tell({ quietSeconds: 5 });
  await ha2.container.kill();
  expect(await app.next('firing balancer ha2')).toEqual(['1 of 2 balancers is down: ha2.']);
  await ha.container.kill();
  await app.next('firing balancer');
  await app.monitor.container.restart();
  await Promise.all([ha.container.start(), ha2.container.start()]);
  await app.next('resolved balancer', 'resolved balancer ha2');
});
