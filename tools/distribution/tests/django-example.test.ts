/** The Django example, from a clean checkout to a server that has only Docker and sshd, and through its bad days. */

import { readFile, rm, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import {
  AcmeServer,
  copyExample,
  dockerCommand,
  dockerTool,
  outerEnvironment,
  POSTGRES,
  RemoteServer,
  Stage,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { GuestbookClient } from './guestbook-client.ts';
import { commandsBelow } from './guide.ts';
import { randomLetters, removeNamed } from './named.ts';
import { PYTHON } from './stand-in-images.ts';
import { Terminal } from './terminal.ts';

const DOMAIN = 'guestbook.rollcall.test';
const PATIENCE = ' --ready-limit 600';
const DEPLOY = `rollcall deploy --watch 1${PATIENCE}`;

// The tests build on each other: each starts from the state that the previous one left.
const project = `guestbook${randomLetters()}`;
let stage: Stage;
let server: RemoteServer;
let terminal: Terminal;
let client: GuestbookClient;

beforeAll(async () => {
  stage = await Stage.open('django-example');
  const network = await stage.network();
  const [python, postgres, compose, ca, started] = await Promise.all([
    stage.image('python', PYTHON),
    stage.image('postgres', POSTGRES),
    dockerTool('docker-compose'),
    AcmeServer.start({ stage, network }),
    RemoteServer.start(stage, { ports: [443], network, aliases: [DOMAIN] }),
  ]);
  server = started;
  client = new GuestbookClient(server.port(443), DOMAIN);
  terminal = await Terminal.withCli(await copyExample(stage, 'django', { python, postgres }), {
    DOCKER_CONFIG: dirname(dirname(compose)),
    COMPOSE_PROJECT_NAME: project,
    PATH: [server.bin, outerEnvironment()['PATH'], dirname(await dockerCommand())].join(delimiter),
  });
  await edit('Dockerfile', /^RUN pip install .*\n/m, '');
  const { ROLLCALL_HTTPS: _isOn, ...variables } = ca.variables;
  await write('compose.override.yaml', JSON.stringify({ 'x-rollcall': { 'balancer-env': variables } }));
  await terminal.run(
    'git init --quiet && git add . && git -c user.name=Test -c user.email=test@example.com commit --quiet -m First',
  );
  await write('.env', `SERVER=${server.host}\nDOMAIN=${DOMAIN}\nHTTPS=true\n`);
});

afterAll(async () => {
  await client?.stop();
  if (stage) await removeNamed(stage.docker, project);
  await stage?.close();
});

const write = (file: string, text: string) => writeFile(join(terminal.directory, file), text);

async function edit(file: string, pattern: RegExp, replacement: string): Promise<void> {
  const text = await readFile(join(terminal.directory, file), 'utf8');
  expect(text).toMatch(pattern);
  await write(file, text.replace(pattern, replacement));
}

/** @returns stdout and stderr, followed by the exit code */
const run = (line: string) => terminal.run(`{ ${line}; } 2>&1; echo "exit $?"`);

async function succeed(line: string): Promise<string> {
  const output = await run(line);
  expect(output).toMatch(/exit 0\n$/);
  return output;
}

function migration(previous: string, operation: string): string {
  return `from django.db import migrations, models
class Migration(migrations.Migration):
    dependencies = [("guestbook", "${previous}")]
    operations = [${operation}]
`;
}

const title = async () => (await client.read()).title;
const containers = () => server.shell('docker ps --quiet');
const sql = (query: string) =>
  terminal.run(
    `rollcall exec db -- psql -U postgres --no-align --tuples-only --command '${query}' < /dev/null`,
  );

test('one command takes the app from a clean checkout to HTTPS', async () => {
  const readme = await readFile(join(terminal.directory, 'README.md'), 'utf8');
  let output = '';
  for (const { line } of commandsBelow(readme, 'Deploy')) {
    output += await succeed(line.startsWith('rollcall') ? line + PATIENCE : line);
  }
  expect(output).toMatch(
    /Applying guestbook.0001_initial... OK[\s\S]*runs release 1\n +web +https:\/\/guestbook/,
  );
  const secrets = (await readFile(join(terminal.directory, '.env'), 'utf8')).match(/[0-9a-f]{32,}/g) ?? [];
  expect(secrets).toHaveLength(2);
  const processes = await server.shell('ps -e -ww -o args');
  for (const secret of secrets) expect(output + processes).not.toContain(secret);
  await until("the CA's certificate", () => client.read(), {
    accept: ({ issuer }) => issuer.includes('Pebble'),
  });
  client.start();
  await until('the worker to publish an entry', () => client.read(), {
    accept: ({ entries }) => entries.length > 0,
  });
});

test('a second deploy does nothing', async () => {
  const before = await containers();
  expect(await succeed(DEPLOY)).toContain('No changes.');
  expect(await containers()).toBe(before);
});

test('a schema change is migrated before the new code serves, and sends less than 1 MB', async () => {
  await edit('guestbook/models.py', /$/, '    author = models.TextField(null=True)\n');
  const operation = 'migrations.AddField("entry", "author", models.TextField(null=True))';
  await write('guestbook/migrations/0002_author.py', migration('0001_initial', operation));
  await edit('guestbook/urls.py', /"Guestbook"/, '"Second"');
  const before = await server.bytesReceived();
  expect(await succeed(DEPLOY)).toMatch(/Applying guestbook.0002_author... OK[\s\S]*runs release 2/);
  expect((await server.bytesReceived()) - before).toBeLessThan(1_000_000);
  expect(await title()).toBe('Second');
  expect(client.takeFailures()).toEqual([]);
});

test('a failing migration replaces nothing', async () => {
  const file = 'guestbook/migrations/0003_broken.py';
  await write(file, migration('0002_author', 'migrations.RunSQL("SELECT * FROM absent")'));
  const before = await containers();
  expect(await run(DEPLOY)).toMatch(/relation "absent" does not exist[\s\S]*\[JOB_FAILED\][\s\S]*exit 1/);
  expect(await containers()).toBe(before);
  expect(client.takeFailures()).toEqual([]);
  await rm(join(terminal.directory, file));
});

test('a version that returns 500 is rolled back, and only its own responses fail', async () => {
  await edit('guestbook/urls.py', /^def home.*\n/m, '$&    return HttpResponse("broken", status=500)\n');
  expect(await run(DEPLOY)).toMatch(/\[BAD_RESPONSES\][\s\S]*runs release 2.\nexit 1/);
  expect(client.takeFailures().filter((failure) => failure !== '500 broken')).toEqual([]);
  await edit('guestbook/urls.py', /^.*"broken".*\n/m, '');
});

test('a deploy continues after its connection broke and after Ctrl-C, and the site keeps serving', async () => {
  await edit('guestbook/urls.py', /"Second"/, '"Third"');
  const hasPrinted = (text: string) =>
    until(
      `the deploy to print "${text}"`,
      async () => (await readFile(join(terminal.directory, 'log'), 'utf8')).includes(text),
      { limitMs: 600_000 },
    );
  // The long watch keeps each run from finishing before it is interrupted.
  const begin = () =>
    terminal.run(`rollcall deploy --watch 600${PATIENCE} > log 2>&1 & echo $! > pid; wait $!; echo $?`);

  await write('log', '');
  const disconnected = begin();
  await hasPrinted('in rotation');
  await server.shell(
    'iptables --insert INPUT 2 --protocol tcp --dport 22 --jump REJECT --reject-with tcp-reset',
  );
  expect(await disconnected).toBe('69\n');
  await server.shell('iptables --delete INPUT 2');

  await write('log', '');
  const interrupted = begin();
  await hasPrinted('in rotation');
  await terminal.run('kill -INT $(cat pid)');
  expect(await interrupted).toBe('130\n');

  expect(await succeed(DEPLOY)).toContain('runs release 3');
  // The balancer with its two port holders, two web nodes with their name holder, the worker and the database.
  expect((await containers()).split('\n')).toHaveLength(8);
  expect(await title()).toBe('Third');
  expect(client.takeFailures()).toEqual([]);
});

test('a rollback needs neither the sources nor the secrets', async () => {
  const commit = (await terminal.run('git rev-parse --short HEAD')).trim();
  await terminal.run("rm -r guestbook Dockerfile && sed -i '/SECRET_KEY\\|DB_PASSWORD/d' .env");
  expect(await succeed('rollcall releases')).toMatch(
    new RegExp(`^3 \\(current\\) .* ${commit}\\+ +web: image[\\s\\S]*^1 .* ${commit} `, 'm'),
  );
  expect(await succeed(`rollcall rollback 1 --watch 1${PATIENCE}`)).toContain('runs release 1');
  expect(await title()).toBe('Guestbook');
  expect(client.takeFailures()).toEqual([]);
});

test('every acknowledged entry is in the database', async () => {
  await until('enough entries', () => client.acknowledged.length, { accept: (count) => count > 50 });
  await client.stop();
  const stored = new Set((await sql('SELECT id FROM guestbook_entry')).split('\n').map(Number));
  expect(client.acknowledged.filter((id) => !stored.has(id))).toEqual([]);
  expect(client.takeFailures()).toEqual([]);
});
