import { MONITOR_DIRECTORY } from '@rollcall/monitor';
import { MARIADB, POSTGRES, until } from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { MonitoredApp, shell } from './monitored-app.ts';

let app: MonitoredApp;
beforeAll(async () => {
  app = await MonitoredApp.open('monitor-containers');
});
beforeEach(() => app.tell({ quietSeconds: 600, expected: { services: [], balancers: [] } }));
afterAll(() => app?.cluster.close());

it('finds a frozen PostgreSQL on another network, and adds nothing to its log', async () => {
  const { stage } = app.cluster;
  const network = await stage.network('private');
  const image = await stage.image('postgres', POSTGRES);
  const { container, expected } = await app.startPlain('db', [5432], {
    image,
    network,
    env: { POSTGRES_PASSWORD: 'test' },
  });
  await stage.docker.getNetwork(network).connect({ Container: app.monitor.container.id });
  await until('PostgreSQL', () => shell(container, 'pg_isready -U postgres -h 127.0.0.1'));
  const log = await container.logs();
  await app.watch({ services: [expected] });
  await app.silence(12);
  expect(await container.logs()).toBe(log);
  await container.pause();
  expect(await app.next('firing down db')).toEqual(['db is down: it does not respond on any port.']);
  await container.unpause();
  await app.next('resolved down db');
});

it('connects to MariaDB once for each start', async () => {
  const image = await app.cluster.stage.image('mariadb', MARIADB);
  const { container, expected } = await app.startPlain('sql', [3306], {
    image,
    env: { MARIADB_ROOT_PASSWORD: 'test' },
    dns: app.receiver.address,
  });
  const aborted = () =>
    shell(container, `mariadb -h 127.0.0.1 -ptest -Ne "show global status like 'Aborted_connects'"`);
  await until('MariaDB', aborted);
  await app.watch({ services: [expected] });
  await app.silence(18);
  expect(await aborted()).toBe('Aborted_connects\t1\n');
  await container.stop();
  expect(await app.next('firing down sql')).toEqual(['sql is down: it is not running.']);
  await container.start();
  await app.next('resolved down sql');
});

it('finds a crash loop of a container that Docker restarts', async () => {
  const cmd = ['sh', '-c', 'until sleep 3; test -e /broken; do :; done; exit 1'];
  const { container, expected } = await app.startPlain('queue', [8000], { image: 'rollcall/os', cmd });
  await app.cluster.stage.docker.getContainer(container.id).update({ RestartPolicy: { Name: 'always' } });
  await app.watch({ services: [{ ...expected, mayFinish: true }] });
  await shell(container, 'touch /broken');
  const [problem] = await until('a problem', async () => (await app.tell()).problems, {
    accept: ({ length }) => length > 0,
  });
  // Docker doubles the pause before each restart, so the container may be found down first.
  await app.next(`firing ${problem?.kind} queue`);
  await app.silence(36);
  await app.tell({ expected: { services: [], balancers: [] } });
  expect(await app.next(`resolved ${problem?.kind} queue`)).toEqual(['queue is no longer monitored.']);
});

it('finds a volume without inodes', async () => {
  await shell(app.receiver, `cd ${MONITOR_DIRECTORY}; touch $(seq -f fill%g 92)`);
  expect(await app.next('firing disk')).toEqual(['The disk is nearly full: 5 of 100 inodes are free.']);
  await shell(app.receiver, `rm ${MONITOR_DIRECTORY}/fill*`);
  await app.next('resolved disk');
});

it('stops its heartbeat while the webhook rejects a problem, and announces that later', async () => {
  await app.monitor.container.stop();
  await app.startMonitor({ intervalMs: 100 });
  await app.respondWith(404);
  // An excused problem starts after 180 checks, which is twice as long as a message may be stuck.
  const startProblem = async (...names: string[]) => {
    const services = names.map((service) => ({ kind: 'service' as const, service, nodes: ['absent'] }));
    await app.tell({ quietSeconds: 600, expected: { services, balancers: [] } });
    await until('the problem', async () => (await app.tell()).undelivered === names.length, {
      everyMs: 1_000,
    });
    return await app.heartbeats();
  };
  await startProblem('a');
  expect(await startProblem('a', 'b')).toBe(await startProblem('a', 'b', 'c'));
  await app.respondWith(200);
  await app.next('firing down a', 'firing down b', 'firing down c');
  await app.silence();
  await app.tell({ expected: { services: [], balancers: [] } });
  await app.next('resolved down a', 'resolved down b', 'resolved down c');
});
