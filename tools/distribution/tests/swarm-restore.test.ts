import { request, Stage, until } from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { removeNamed } from './named.ts';
import { expectAllServing, SwarmApp } from './swarm-app.ts';
import { type Machine, SwarmMachines } from './swarm-machines.ts';

const COMPOSE_FILE = `x-rollcall:
  backup: { repository: /backups, password: backup-secret, schedule: "0 3 29 2 *", services: { db: volumes } }
services:
  web:
    image: rollcall/webapp
    scale: 2
    depends_on: [db]
    x-rollcall: { route: /, port: 3000, check: /health }
  db:
    build: { dockerfile: tools.Dockerfile }
    restart: always
    volumes: [data:/data]
volumes: { data: {} }
`;

/** With this many, the swap can be stopped halfway. */
const FILES = 30_000;

test('a restore stops the tasks of a Swarm, and survives a power cut in the middle of its swap', async () => {
  const stage = await Stage.open('swarm-restore');
  onTestFinished(() => stage.close());
  const machines = await SwarmMachines.start(stage, ['one']);
  const [server] = machines.all as [Machine];
  await server.docker('swarm', 'init', '--dispatcher-heartbeat', '30s');
  const app = await SwarmApp.open(stage, machines, COMPOSE_FILE);
  onTestFinished(() => removeNamed(stage.docker, app.name));
  await app.configure({});
  await app.succeed('deploy --watch 0 --skip-backup');
  const inData = (script: string) =>
    server.engine.run('sh', '-ec', `cd /var/lib/docker/volumes/${app.name}_data/_data; ${script}`);
  await inData(`touch $(seq ${FILES})`);
  await app.succeed('backup');
  await inData('rm -- *; touch old');

  const swap = `${app.name}-restore-swap`;
  const restoring = app.run('restore --yes');
  // With cgroup v1, a paused container cannot be killed, and would block the power cut.
  const stopping = inData(`until [ -d ../../${app.name}-before-restore-* ]; do sleep 0.05; done
    until pid=$(docker inspect --format '{{.State.Pid}}' ${swap}) && [ "$pid" -gt 1 ]; do sleep 0.01; done
    while [ -e old ]; do sleep 0.01; done
    kill -s STOP -- "-$pid"; echo stopped`);
  expect(await Promise.race([restoring, stopping])).toBe('stopped');
  expect(Number(await inData('ls | wc -l'))).toBeLessThan(FILES);
  await server.engine.container.kill();
  await server.engine.container.waitForExit();
  expect(await restoring).not.toMatch(/exit 0\n$/);
  await server.engine.container.start();
  await until('the swap to finish', () => server.docker('logs', swap), {
    accept: (log) => log.includes('"replaced"'),
    limitMs: 300_000,
  });
  expect(Number(await inData('ls | wc -l'))).toBe(FILES);
  await until('ps', () => app.run('ps'), {
    accept: (output) => output.includes('a restore has not finished'),
  });
  await until('Swarm to start the balancer', () => request(server.url));
  expect(await server.docker('ps', '--format', '{{.Names}}')).not.toMatch(/-db1|[a-z]{11}_web\./);

  expect(await app.succeed('restore --resume --ready-limit 600')).toContain('restore was completed');
  await app.succeed('restore --undo --yes --ready-limit 600');
  expect(await inData('ls')).toBe('old');
  const overview = await app.ps();
  expect(overview.nodes('web')).toHaveLength(2);
  await expectAllServing([server], overview);
}, 1_500_000);
