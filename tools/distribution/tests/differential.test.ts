/**
 * Ordinary Compose projects behave under `rollcall init` and `rollcall deploy` as under `docker compose up`. Compose's
 * behaviour is also compared with expected values, so that two failures cannot agree.
 */
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ComposeApp } from './compose-app.ts';
import { WEB_STACK } from './stand-in-images.ts';

interface Behaviour {
  /** The status and body for a path. It may be preceded by the variable of a port other than WEB_PORT. */
  readonly responses: Record<string, string>;
  /** What each service can connect to, out of everything in these lists. */
  readonly reaches: Record<string, string[]>;
  /** The mounted files of a service, with their modes. */
  readonly files: Record<string, string[]>;
  readonly history: Record<string, string>;
}

interface Scenario {
  readonly name: string;
  /** The name under which Compose finds an override file. */
  readonly override: string;
  /** For both Compose and Rollcall. */
  readonly options?: string;
  readonly expected: Behaviour;
  /** Runs while Compose serves the app. */
  readonly underCompose?: () => Promise<void>;
}

const HOST = 'app.example.test';
const DEPLOY = 'rollcall deploy --watch 0 --ready-limit 600';
const CLIENTS = 3;

let stage: Stage;
const images: Record<string, string> = {};
// The tests of an app build on each other: each starts from the state that the previous one left.
let app: ComposeApp;

beforeAll(async () => {
  stage = await Stage.open('differential');
  // `init` recognizes an image by the last part of its name.
  for (const [name, dockerfile] of Object.entries(WEB_STACK))
    images[name] = await stage.image(`hub/${name}`, dockerfile);
  stage.ownImage(`${images['nginx']}:node`);
});

afterAll(() => stage?.close());

/** Sends a GET, or with a body a POST. @returns the status and the body */
async function call(target: string, body?: string): Promise<string> {
  const [, variable, path] = /^(\w*)(.*)/.exec(target) ?? [];
  const port = app.ports[(variable || 'WEB_PORT') as keyof typeof app.ports];
  const post = body !== undefined && { method: 'POST', body };
  const response = await request(`http://127.0.0.1:${port}${path}`, { headers: { host: HOST }, ...post });
  return `${response.status} ${response.text().trim()}`;
}

const list = async (path: string) => (JSON.parse((await call(path)).replace(/^200/, '')) as string[]).sort();

async function mapValues<From, To>(
  record: Record<string, From>,
  map: (key: string, value: From) => To | Promise<To>,
): Promise<Record<string, To>> {
  const entries = Object.entries(record).map(async ([key, value]) => [key, await map(key, value)]);
  return Object.fromEntries(await Promise.all(entries));
}

const untilEqual = (what: string, probe: () => unknown, expected: unknown) =>
  until(what, probe, { accept: (value) => isDeepStrictEqual(value, expected) });

const responsesTo = ({ responses }: Behaviour) => mapValues(responses, (target) => call(target));

/** It lists whole directories, to find surplus files too. */
async function observe(expected: Behaviour): Promise<Behaviour> {
  const targets = [...new Set(Object.values(expected.reaches).flat())].sort();
  return {
    responses: await responsesTo(expected),
    reaches: await mapValues(expected.reaches, (service) => app.reachedFrom(service, targets)),
    files: await mapValues(expected.files, (service, files) =>
      app.files(service, [...new Set(files.map(dirname))]),
    ),
    history: app.history,
  };
}

/** Runs a command while clients post numbers, and requires a 200 for each. @returns the numbers */
async function underLoad(target: string, line: string): Promise<string[]> {
  await app.record();
  const sent: string[] = [];
  const failures: string[] = [];
  let isRunning = true;
  const clients = Array.from({ length: CLIENTS }, async () => {
    while (isRunning) {
      const body = String(sent.length);
      sent.push(body);
      const response = await call(target, body).catch(String);
      if (!response.startsWith('200 ')) failures.push(response);
      await sleep(20);
    }
  });
  const output = await app.run(line).finally(async () => {
    isRunning = false;
    await Promise.all(clients);
  });
  expect(failures, output).toEqual([]);
  expect(sent.length).toBeGreaterThan(CLIENTS);
  return sent.sort();
}

/** Adds the tests that every app must pass. They leave it running under Rollcall. */
function compare({ name, override, options = '', expected, underCompose }: Scenario): void {
  const compose = `docker compose ${options}`;
  const finished = () => untilEqual('every service to have run once', () => app.history, expected.history);
  let reference: Behaviour;

  beforeAll(async () => {
    app = await ComposeApp.open(stage, name, images);
  });

  afterAll(() => app?.close());

  test('works as expected under Compose', async () => {
    await app.record();
    await app.run(`${compose} up --detach`);
    // Unlike a deploy, Compose returns before the app is ready.
    await untilEqual('the app to respond', () => responsesTo(expected), expected.responses);
    await finished();
    reference = await observe(expected);
    const files = await mapValues(reference.files, (_, lines) =>
      lines.map((line) => line.replace(/( \d+){2}$/, '')),
    );
    expect({ ...reference, files }).toEqual(expected);
    await underCompose?.();
    await app.run(`${compose} down --volumes --rmi local --timeout 60`);
  });

  test('init changes nothing for Compose', async () => {
    // `docker compose up` ignores `update_config`, for which the model gains empty mappings in `deploy`.
    const model = async () =>
      JSON.parse(await app.run(`${compose} config --format json`), (key, value) =>
        /^(x-|update_config$)/.test(key) ||
        (/^(deploy|resources|placement)$/.test(key) && JSON.stringify(value) === '{}')
          ? undefined
          : value,
      );
    const before = await model();
    await app.run(`rollcall init ${options}`);
    expect(await model()).toEqual(before);
  });

  test('behaves in the same way under Rollcall', async () => {
    // Other tests share this machine, so the default ports may be taken.
    await app.run(`echo 'x-rollcall: { http: $WEB_PORT, stats: $STATS_PORT }' > ${override}`);
    await app.record();
    await app.run(`${DEPLOY} ${options}`);
    await finished();
    expect(await observe(expected)).toEqual(reference);
  });
}

describe('nginx, php-fpm and MariaDB', () => {
  compare({
    name: 'blog',
    override: 'docker-compose.override.yml',
    expected: {
      responses: {
        '/': `200 First blog, light theme, at ${HOST}`,
        '/posts': '200 Welcome, Seeded',
        '/robots.txt': '200 User-agent: *',
        '/upload-limit': '200 48M',
      },
      reaches: {
        nginx: ['nginx:80', 'php:9000'],
        php: ['db:3306', 'mysql:3306', 'nginx:80', 'php:9000'],
        db: ['db:3306', 'mysql:3306', 'php:9000'],
      },
      files: {
        nginx: ['/etc/nginx/conf.d/default.conf 644', '/var/www/assets/robots.txt 644'],
        php: ['/usr/local/etc/php/conf.d/blog.ini 644'],
        db: [
          '/docker-entrypoint-initdb.d/01-schema.sql 644',
          '/docker-entrypoint-initdb.d/02-welcome.sh 755',
        ],
      },
      history: { nginx: 'start', php: 'start', db: 'start', seed: 'start exit' },
    },
  });

  test('a deploy of code and configuration stores every comment once, and leaves the database running', async () => {
    await app.edit('src/index.php', 'First', 'Second');
    await app.edit('docker/nginx.conf', 'light', 'dark');
    const sent = await underLoad('/comments', DEPLOY);
    expect(await call('/')).toBe(`200 Second blog, dark theme, at ${HOST}`);
    expect(await list('/comments')).toEqual(sent);
    expect(app.history).not.toHaveProperty('db');
  });
});

describe('Flask, Celery and Redis', () => {
  const all = ['proxy:80', 'redis:6379', 'web:8000'];
  const mountedSource = () => app.files('web', ['/app/notes.txt']);
  const runJob = async (job: string) => {
    await call('/jobs', job);
    await until(`the job "${job}" to finish`, async () => (await list('/jobs')).includes(job));
  };

  compare({
    name: 'tasks',
    override: 'compose.override.yaml',
    expected: {
      responses: { '/': '200 First Tasks at flask', '/next-tick': '200 tick' },
      reaches: { proxy: all, worker: all, redis: all },
      files: { proxy: ['/etc/nginx/conf.d/default.conf 644'] },
      history: { proxy: 'start', web: 'start', worker: 'start', beat: 'start', redis: 'start' },
    },
    underCompose: async () => {
      expect(await mountedSource()).toHaveLength(1);
      await runJob('from Compose');
    },
  });

  test('the data directory keeps what Compose left, and the source code is not mounted', async () => {
    expect(await list('/jobs')).toEqual(['from Compose']);
    expect(await mountedSource()).toEqual([]);
  });

  test('a deploy loses no request, and never runs two schedulers', async () => {
    await app.edit('web.py', 'First', 'Second');
    await underLoad('/jobs', DEPLOY);
    expect(await call('/')).toBe('200 Second Tasks at flask');
    // Celery does not promise to run a job exactly once while a worker stops.
    await runJob('for the new worker');
    expect(app.history).toEqual({ web: 'start exit', worker: 'start exit', beat: 'exit start' });
  });
});

describe('a frontend and an API that wait for each other', () => {
  const options = '--profile monitoring';

  compare({
    name: 'shop',
    override: 'compose.override.yaml',
    options,
    expected: {
      responses: {
        '/catalog.txt': '200 Apples',
        '/api/': `200 First API at ${HOST}`,
        'API_PORT/': `200 First API at ${HOST}`,
        'MONITOR_PORT/metrics': '200 port 9464',
      },
      reaches: {
        frontend: ['api:5000', 'api:9464', 'frontend:80'],
        api: ['api:5000', 'api:9464', 'frontend:80', 'monitor:80'],
        monitor: ['api:5000', 'api:9464', 'monitor:80'],
      },
      files: { monitor: ['/etc/nginx/conf.d/default.conf 644'] },
      history: { frontend: 'start', api: 'start', monitor: 'start' },
    },
  });

  test('a deploy of both loses no order, and an unchanged caller reaches the new API', async () => {
    await app.edit('api/api.py', 'First', 'Second');
    await app.edit('frontend/catalog.txt', 'Apples', 'Pears');
    await underLoad('/api/orders', `${DEPLOY} ${options}`);
    expect(await call('/api/')).toBe(`200 Second API at ${HOST}`);
    expect(await call('/catalog.txt')).toBe('200 Pears');
    expect(await call('MONITOR_PORT/metrics')).toBe('200 port 9464');
    expect(app.history).toEqual({ frontend: 'start exit', api: 'start exit' });
  });
});
