/** A prune during a restore. Other tests share the engine, so this removes only what a prune would take from the app. */
import { until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type BackupApp, openBackupApp } from './backup-app.ts';
import { withName } from './named.ts';

let app: BackupApp;

const containers = (filters: string) => app.terminal.run(`docker ps --all --format '{{.Names}}' ${filters}`);

beforeAll(async () => {
  app = await openBackupApp('pruned');
  // The migration waits for the test, while the worker and the backup node are stopped.
  const web = {
    depends_on: ['db'],
    'x-rollcall': { port: 'none', 'before-deploy': 'while test -e /data/wait; do sleep 0.1; done' },
  };
  // The database has only the anonymous volume of its image.
  const changes = { web, db: { volumes: [] }, backup: { services: { db: 'postgres', web: 'none' } } };
  expect(await app.deploy(changes, '--skip-backup')).toMatch(/exit 0\n$/);
  await app.sql("CREATE TABLE notes AS SELECT 'saved' AS text");
  expect(await app.rollcall('backup')).toMatch(/exit 0\n$/);
  await app.sql('DELETE FROM notes');
});

afterAll(() => app?.close());

test('the lock, the record and the stopped writers survive it', async () => {
  const { name, terminal } = app;
  const prune = () =>
    terminal.run(`docker rm $(docker ps -aq -f name=${name} -f status=exited -f status=created)`);
  const untilListed = (filters: string) => until(filters, () => containers(filters), { accept: Boolean });
  await terminal.run(`docker exec ${name}-s1 touch /data/wait`);
  const pid = await terminal.run('rollcall restore --yes --ready-limit 200 > restore.log 2>&1 & echo $!');
  await untilListed(`-f name=${name}-web-before-deploy -f status=running`);
  expect(await prune()).not.toBe('');
  expect(await app.rollcall('ps')).toContain('a restore has not finished');
  await untilListed(`-f name=rollcall.lock.${name}`);

  await terminal.run(`kill -9 ${pid}`);
  await terminal.run(
    `docker stop ${name}-db1 && docker run --rm -v ${name}_files:/data ${app.images.web} rm /data/wait`,
  );
  await terminal.run(`docker wait ${name}-web-before-deploy`);
  await prune();
  await terminal.run(
    `docker network disconnect ${name}_back ${name}-monitor1 && docker network rm ${name}_back`,
  );
  expect(await app.rollcall('ps')).toContain('a restore has not finished');

  expect(await app.rollcall('restore --resume --ready-limit 200')).toMatch(
    /db1.*created again.*was completed.*exit 0\n$/s,
  );
  expect(await app.sql('TABLE notes')).toBe('saved\n');
  expect(await containers(`-f name=${name}-s1 -f status=running`)).not.toBe('');
  expect(await app.rollcall('backup')).toMatch(/exit 0\n$/);
  expect(
    (await withName(app.stage.docker, name)).filter((each) => /rollcall\.(lock|restore)/.test(each)),
  ).toEqual([]);
});
