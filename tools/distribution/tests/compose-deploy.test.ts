import { afterAll, beforeAll, expect, test } from 'vitest';
import { Composition } from './composition.ts';

/** The tests build on each other: each starts from the state that the previous one left. */
let composition: Composition;
beforeAll(async () => {
  composition = await Composition.open('compose-deploy', {});
  await composition.scale(1);
});
afterAll(() => composition?.close());

/** A web app with an anonymous volume, whose migration needs a database. */
function project(version: number, { migration = 'echo migrated', webapp = {}, db = {} } = {}) {
  return {
    db: {
      image: 'rollcall/debian:trixie',
      init: true,
      command: ['sh', '-c', 'sleep 1; touch /up; exec sleep infinity'],
      healthcheck: { test: 'test -e /up', interval: '3s', retries: 200 },
      ...db,
    },
    migrate: {
      image: 'rollcall/webapp',
      command: ['sh', '-c', migration],
      depends_on: { db: { condition: 'service_healthy' } },
    },
    webapp: {
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
      volumes: ['/var/tmp'],
      restart: 'always',
      domainname: `v${version}.test`,
      ...webapp,
    },
  };
}

let plan: string;

test('--dry-run prints the plan, and leaves no container behind', async () => {
  const containers = () =>
    composition.compose('ps', '--all', '--quiet').then((ids) => ids.split('\n').sort());
  const before = await containers();
  const output = await composition.deployWith(project(1), '--dry-run');
  plan = output.slice(output.indexOf('Plan for'));
  expect(plan).toMatch(/start +db .*run +migrate .*replace +webapp +1 node/s);
  expect(output).not.toContain('Warning');
  expect(await containers()).toEqual(before);
});

test('a job under depends_on runs before the new nodes start, and is no problem afterwards', async () => {
  const output = await composition.deployWith(project(1));
  expect(output).toContain(plan);
  expect(output).toMatch(/db +healthy.*migrate +completed.*webapp-2 +started.*webapp: 1 node, replaced/s);
  expect(output).not.toContain('Warning');
  expect(await composition.compose('logs', 'migrate')).toContain('migrated');
  expect(await composition.rollcall('ps')).not.toContain('migrate');
});

test('nothing is replaced when the job fails', async () => {
  const old = await composition.ids('webapp');
  await expect(
    composition.deployWith(project(2, { migration: 'echo no such column; exit 3' })),
  ).rejects.toThrow(/the job "migrate" exited with code 3.*no such column/s);
  expect((await composition.compose('ps', '--all', '--quiet', 'webapp')).slice(0, 12)).toBe(old.join());
  expect(await composition.rollcall('ps')).toMatch(/migrate.*exit code 3/);
});

test('an anonymous volume goes to the successor, and a changed database is named but left alone', async () => {
  await composition.exec('webapp', 'sh', '-c', 'echo kept > /var/tmp/note');
  const db = await composition.ids('db');
  const output = await composition.deployWith(project(2, { db: { environment: { TZ: 'UTC' } } }));
  expect(output).toMatch(/each old node stops before its successor starts.*drained, stopped.*started from/s);
  expect(output).toContain('Warning: db differs from the Compose file and was not replaced.');
  expect(await composition.ids('db')).toEqual(db);
  expect(await composition.exec('webapp', 'cat', '/var/tmp/note')).toBe('kept');
  // Compose hands the volume on in turn when it recreates the container.
  await composition.compose('up', '--detach', '--force-recreate', '--no-deps', 'webapp');
  await composition.untilAnswering(await composition.ids('webapp'));
  expect(await composition.exec('webapp', 'cat', '/var/tmp/note')).toBe('kept');
});

test('a container that Docker marks unhealthy does not replace a healthy one', async () => {
  const old = await composition.ids('webapp');
  const webapp = { healthcheck: { test: 'echo no database; false', interval: '1s', retries: 2 } };
  await expect(composition.deployWith(project(3, { webapp }))).rejects.toThrow(
    /Docker has marked \S+ unhealthy.*no database.*The deploy was rolled back/s,
  );
  expect(await composition.ids('webapp')).toEqual(old);
  const { HostConfig } = await composition.stage.docker.getContainer(old.join()).inspect();
  expect(HostConfig.RestartPolicy?.Name).toBe('always');
  expect(await composition.exec('webapp', 'cat', '/var/tmp/note')).toBe('kept');
});

test('a health check that passes does not make the deploy wait for its interval', async () => {
  const webapp = { healthcheck: { test: 'true', interval: '1h' } };
  expect(await composition.deployWith(project(3, { webapp }))).toContain('webapp: 1 node, replaced');
});

test('a service that leaves its volume gets a warning', async () => {
  expect(await composition.deployWith(project(3, { webapp: { volumes: [] } }))).toMatch(
    /Warning: webapp leaves the anonymous volume \w+ at \/var\/tmp/,
  );
});
