import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { dockerTool, request, Stage, threeFreePorts } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { randomLetters, removeNamed } from './named.ts';
import { Terminal } from './terminal.ts';
import { TOKEN, WebhookInbox } from './webhook-inbox.ts';

const DATABASE = `FROM scratch
COPY --from=rollcall/runtime /opt/rollcall/bin/busybox /bin/
EXPOSE 5432
STOPSIGNAL SIGKILL
CMD ["busybox", "httpd", "-f", "-p", "5432"]`;
/** It crashes for as long as a file exists. */
const APP = `require('http').createServer((_, response) => response.end()).listen(3000);
setInterval(() => require('fs').existsSync('/tmp/crash') && process.exit(1), 200);`;

// The tests build on each other: each starts from the state that the previous one left.
const name = `notify${randomLetters()}`;
let stage: Stage;
let terminal: Terminal;
let inbox: WebhookInbox;
let dashboard: string;

const deploy = (version: number) =>
  terminal.run(`VERSION=${version} rollcall deploy --watch 0 --ready-limit 200 2>&1`);

beforeAll(async () => {
  stage = await Stage.open('notifications');
  const [image, compose, [http, stats]] = await Promise.all([
    stage.image(name, DATABASE),
    dockerTool('docker-compose'),
    threeFreePorts(),
  ]);
  inbox = await WebhookInbox.open(stage);
  // This machine's own disk may be nearly full.
  inbox.ignored = ['disk'];
  dashboard = `http://127.0.0.1:${stats}/rollcall/monitor`;
  terminal = await Terminal.withCli(await stage.directory(), { DOCKER_CONFIG: dirname(dirname(compose)) });
  const web = { image: 'rollcall/webapp', command: ['node', '-e', APP], environment: ['VERSION'] };
  const file = {
    name,
    'x-rollcall': { http, stats, balancers: 2, notify: { url: inbox.url, interval: '1s', resources: false } },
    services: { web: { ...web, 'x-rollcall': { route: '/' } }, db: { image, networks: ['back'] } },
    networks: { back: { internal: true } },
  };
  await writeFile(join(terminal.directory, 'compose.yaml'), JSON.stringify(file));
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, name);
  await stage?.close();
});

test('with two balancers, each deploy sends only its own message, and keeps the monitor', async () => {
  expect(await deploy(1)).not.toMatch(/Warning: .*(monitor|webhook)/);
  await inbox.expect(/^succeeded deploy: The deploy of db, web finished. The app runs release 1.$/);
  expect(await deploy(2)).not.toContain('monitor');
  await inbox.expect(/^succeeded deploy: The deploy of web finished. The app runs release 2.$/);
});

test('a crash loop after the deploy has one start and one end', async () => {
  await terminal.run('rollcall exec web -- touch /tmp/crash');
  await inbox.expect(/^firing (crash-loop|down): web /);
  await terminal.run('rollcall exec web -- rm /tmp/crash');
  await inbox.expect(/^resolved (crash-loop|down): web /);
});

test('a stopped database has one start and one end, and shows in ps and on the dashboard', async () => {
  await terminal.run(`docker stop ${name}-db1`);
  await inbox.expect(/^firing down: db is down: it is not running.$/);
  expect(await terminal.run('rollcall ps')).toMatch(
    / db is down: it is not running.*\n {4}db1: .*restart db/,
  );
  expect(JSON.stringify((await request(dashboard)).json())).toContain('db is down: it is not running.');
  await terminal.run('rollcall restart db');
  await inbox.expect(/^resolved down: db is up again.$/);
});

test('the URL is in no label, log or status', async () => {
  const lines = [
    `docker inspect ${name}-monitor1`,
    `docker logs ${name}-monitor1 2>&1`,
    'rollcall ps --json',
  ];
  expect(await terminal.run(lines.join(' && '))).not.toContain(TOKEN);
});

test("down sends nothing, and removes the monitor's volume", async () => {
  await terminal.run('rollcall down --yes');
  await inbox.expect();
  expect(await terminal.run(`docker volume ls -q --filter name=${name}`)).not.toContain('monitor');
});
