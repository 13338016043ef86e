/** Celery beat is a plain container with the app's image, and shares a volume with its nodes. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { POSTGRES, withPackages } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openSmallApp, type SmallApp } from './small-app.ts';

const PATIENCE = '--watch 0 --ready-limit 200';

let app: SmallApp;
let postgres: string;

async function deploy(version: string, schedulers = ['beat']): Promise<string> {
  const common = {
    build: { context: '.', args: { VERSION: version } },
    volumes: ['media:/media'],
    restart: 'unless-stopped',
  };
  const beat = (name: string) => ({
    ...common,
    command: `celery --broker memory:// beat --schedule /media/${name}`,
  });
  const services = {
    ...Object.fromEntries(schedulers.map((name) => [name, beat(name)])),
    web: {
      ...common,
      command: ['sh', '-c', '! grep broken /version && exec python3 -m http.server'],
      depends_on: ['db', ...schedulers],
      'x-rollcall': { route: '/', port: 8000 },
    },
    db: {
      image: await app.stage.image(`postgres-${version}`, `FROM ${postgres}\nRUN echo ${version} > /version`),
      environment: { POSTGRES_PASSWORD: 'secret' },
      volumes: ['rows:/var/lib/postgresql/data'],
    },
  };
  await app.write({ services, volumes: { media: {}, rows: {} } });
  return await app.rollcall(`deploy ${PATIENCE}`);
}

async function versions() {
  const of = async (service: string) =>
    (await app.terminal.run(`rollcall exec ${service} -- cat /version < /dev/null`)).trim();
  return { web: await app.get('/version'), beat: await of('beat'), db: await of('db') };
}

beforeAll(async () => {
  app = await openSmallApp('beat');
  const celery = await app.stage.image('celery', withPackages(['celery'], 'rollcall/debian:trixie'));
  postgres = await app.stage.image('postgres', POSTGRES);
  await writeFile(
    join(app.terminal.directory, 'Dockerfile'),
    `FROM ${celery}\nARG VERSION\nRUN echo $VERSION > /version\n`,
  );
  expect(await deploy('one')).toMatch(/exit 0\n$/);
});

afterAll(() => app?.close());

test('a rollback takes beat back with the nodes, and leaves the database on its image', async () => {
  expect(await deploy('two')).toMatch(/exit 0\n$/);
  const output = await app.rollcall(`rollback ${PATIENCE}`);
  expect(output.match(/\w+(?= has data)/g), output).toEqual(['db']);
  expect(await versions()).toEqual({ web: 'one', beat: 'one', db: 'two' });
});

test('so does a failed deploy, which also removes the scheduler that it has added, but not its files', async () => {
  const output = await deploy('broken', ['beat', 'added']);
  expect(output).toMatch(/added1 +started.*The app runs release 1.*exit 1\n$/s);
  expect(await versions()).toEqual({ web: 'one', beat: 'one', db: 'broken' });
  expect(await app.rollcall('ps')).not.toContain('added');
  expect(await app.get('/media/')).toContain('added');
});
