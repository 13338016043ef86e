/** An app has the credentials of its backups in the env file that its services read. The tests build on each other. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openSmallApp, type SmallApp } from './small-app.ts';

const DEPLOY = 'deploy --watch 0 --ready-limit 600';
const DONE = /exit 0\n$/;
const CREDENTIALS = /backup-secret|notify-secret/;
const LINES = 'a\r\nb\r\n';
let app: SmallApp;
let repository: string;

const inspect = (container: string) =>
  app.terminal.run(
    `docker inspect --format '{{json .Config.Env}}' $(docker ps -aq --filter 'name=^${app.name}-${container}')`,
  );

function write(environment: object = {}, keys: object = {}): Promise<void> {
  const common = { image: app.image, env_file: '.env', scale: 1 };
  const services = {
    web: {
      ...common,
      environment,
      volumes: ['data:/data'],
      'x-rollcall': { route: 'shop.localhost', 'before-deploy': 'sh -c "env > /data/migration"' },
    },
    plain: { ...common, environment, init: true },
    report: { ...common, environment, command: 'env', 'x-rollcall': { schedule: '@yearly' } },
  };
  const backup = {
    repository,
    password: '$BACKUP_PASSWORD',
    environment: { AWS_SECRET_ACCESS_KEY: '$S3_KEY' },
    'restore-test': 'never',
    services: { web: 'volumes' },
  };
  // It is a name in the app's own network.
  const notify = { heartbeat: 'http://plain:8000/$PING' };
  return app.write({ services, volumes: { data: {} } }, { backup, notify, protect: true, ...keys });
}

beforeAll(async () => {
  app = await openSmallApp('credentials');
  repository = await app.stage.directory();
  await writeFile(
    join(app.terminal.directory, '.env'),
    'BACKUP_PASSWORD=backup-secret\nPING=notify-secret\nS3_KEY=storage-secret\nPW=Xk3$QZ9!m\n',
  );
  await writeFile(join(app.terminal.directory, 'lines'), LINES);
  await app.terminal.run(`eval export XDG_CONFIG_HOME=${app.terminal.directory}/keys`);
  await write();
});
afterAll(() => app?.close());

test('no container of a new app gets the backup password or the address of its notifications', async () => {
  const output = await app.rollcall(DEPLOY);
  expect(output).toMatch(/Withheld from .*: BACKUP_PASSWORD, PING.*\{ S3_KEY: "" \}.*exit 0\n$/s);
  expect(output).not.toMatch(/QZ9|-secret/);
  const seen = [
    ...(await Promise.all(['s[0-9]', 'plain', 'report'].map(inspect))),
    await app.rollcall('run web -- env < /dev/null'),
    await app.rollcall('exec web -- cat /data/migration < /dev/null'),
  ];
  for (const variables of seen) {
    expect(variables).toContain('S3_KEY=storage-secret');
    expect(variables).not.toMatch(CREDENTIALS);
  }
  expect(await app.rollcall('backups')).toMatch(/web.*exit 0\n$/s);
  expect(await app.rollcall(DEPLOY)).not.toMatch(/Withheld|S3_KEY/);
});

test('with an encrypted file, the advice withholds a key, a name passes one on, and values arrive unchanged', async () => {
  await app.terminal.run('rollcall secrets import .env 2>&1 && rollcall secrets set LINES < lines');
  await write({ S3_KEY: '', PING: null }, { 'env-file': 'production.env.age' });
  const output = await app.rollcall(`${DEPLOY} --yes`);
  expect(output).toMatch(DONE);
  expect(output).not.toMatch(/QZ9|withhold/i);
  const variables = await app.terminal.run(
    `rollcall exec web -- sh -c 'set $(pidof httpd); base64 /proc/$1/environ' < /dev/null`,
  );
  const entries = Buffer.from(variables, 'base64').toString().split('\0');
  expect(entries).toEqual(expect.arrayContaining(['PING=notify-secret', 'PW=Xk3$QZ9!m', `LINES=${LINES}`]));
  expect(entries.join()).not.toMatch(/backup-secret|storage-secret/);
});

test("a preview does not get the password from a copy of production's file", async () => {
  await app.terminal.run('cp .env .env.preview');
  expect(await app.rollcall(`${DEPLOY} --preview one`)).toMatch(/^(?!.*QZ9).*exit 0\n$/s);
  expect(await app.rollcall('exec web --preview one -- env < /dev/null')).toMatch(
    /^(?!.*backup-secret).*PING=notify-secret/s,
  );
});
