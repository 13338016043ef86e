import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { dockerTool, POSTGRESQL, Stage, threeFreePorts, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { randomLetters, removeNamed } from './named.ts';
import { Terminal } from './terminal.ts';

/** Like the official image, it first runs a server without TCP. That one stays until it has passed three checks. */
const DATABASE = `${POSTGRESQL}
ENV PATH=/usr/lib/postgresql/17/bin:/usr/bin PGDATA=/tmp/data PGHOST=/tmp
USER postgres
EXPOSE 5432
STOPSIGNAL SIGINT
CMD initdb --no-sync && echo 'host all all all trust' >> $PGDATA/pg_hba.conf && pg_ctl start -o "-k /tmp -h ''" \\
  && until grep -qs xxx /tmp/passes; do sleep 0.1; done && pg_ctl stop && exec postgres -k /tmp -h '*'`;

const SERVE = "require('node:http').createServer((_, response) => response.end()).listen(3000)";
/** It takes longer than a node allows by default. */
const SLOW_EXIT = "process.on('SIGTERM', () => setTimeout(() => process.exit(), 6000))";
const AFTER_SITE = `(async () => {
  while (!(await fetch('http://site:3000', { signal: AbortSignal.timeout(2000) }).catch(() => ({}))).ok)
    await new Promise((resolve) => setTimeout(resolve, 200));
  ${SERVE};
})()`;

// The tests build on each other: each starts from the state that the previous one left.
const name = `life${randomLetters()}`;
let stage: Stage;
let terminal: Terminal;
let output: string;

const deploy = () => terminal.run('rollcall deploy --watch 0 --ready-limit 200 2>&1');
const sql = (query: string) => terminal.run(`docker exec ${name}-db1 psql -Atc '${query}'`);
const runs = async () => (await sql('select who from runs order by who')).trim().split('\n');

beforeAll(async () => {
  stage = await Stage.open('lifecycle');
  const [node, image, compose, [http, stats]] = await Promise.all([
    stage.nodeImage().then((base) => stage.image(name, `FROM ${base}\nEXPOSE 3000\nCMD ["node"]`)),
    stage.image('postgres', DATABASE),
    dockerTool('docker-compose'),
    threeFreePorts(),
  ]);
  const script = (who: string, rest: string) => ({
    image,
    command: ['sh', '-ec', `psql -h db -c "insert into runs values ('${who}')"; ${rest}`],
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
  });
  const services = {
    db: { image, healthcheck: { test: 'pg_isready && printf x >> /tmp/passes' } },
    migrate: {
      image,
      command: ['psql', '-h', 'db', '-c', 'create table runs (who text)'],
      depends_on: { db: { condition: 'service_healthy' } },
    },
    quick: script('quick', 'true'),
    slow: script('slow', 'until test -e /tmp/go; do sleep 0.2; done'),
    clock: { image, command: ['sh', '-c', 'trap "exit 0" INT; echo ticking; sleep 3600 & wait'] },
    api: { image: node, command: ['node', '-e', AFTER_SITE], 'x-rollcall': {} },
    site: {
      image: node,
      entrypoint: ['env', 'VIA=entrypoint'],
      command: ['node', '-e', `${SERVE}; ${SLOW_EXIT}`],
      stop_grace_period: '2m',
      depends_on: ['api'],
      restart: 'no',
      'x-rollcall': { 'before-deploy': ['node', '-p', "'hook via ' + process.env.VIA"] },
    },
  };
  terminal = await Terminal.withCli(await stage.directory(), { DOCKER_CONFIG: dirname(dirname(compose)) });
  const file = { name, 'x-rollcall': { http, stats }, services };
  await writeFile(join(terminal.directory, 'compose.yaml'), JSON.stringify(file));
  output = await deploy();
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, name);
  await stage?.close();
});

test('the first migration waits until the temporary server of PostgreSQL is gone', () => {
  expect(output).toMatch(/db1 +ready.*CREATE TABLE/s);
  expect(output).not.toContain('did not become ready');
});

test('a service starts although its dependency waits for it', () => {
  expect(output).toMatch(/api1 +started.*site1 +started.*api1 +in rotation/s);
});

test('a hook and a one-off command follow all words of the entrypoint', async () => {
  expect(output).toContain('hook via entrypoint');
  expect(await terminal.run('rollcall run site -- printenv VIA < /dev/null')).toBe('entrypoint\n');
});

test('a script that exits with 0 has finished, during the deploy or after it', async () => {
  await terminal.run(
    `docker cp compose.yaml ${name}-slow1:/tmp/go && docker wait ${name}-slow1 ${name}-quick1`,
  );
  const listed = await until('both exits', () => terminal.run('rollcall ps'), {
    accept: (text) => /quick1 +exited \(0\).*slow1 +exited \(0\)/s.test(text),
  });
  expect(listed).not.toContain('Problems');
  expect(await runs()).toEqual(['quick', 'slow']);
});

test('a server that exits with 0 when it is stopped has not finished, so a deploy starts only that', async () => {
  await until('its trap', async () => (await terminal.run(`docker logs ${name}-clock1`)).includes('ticking'));
  await terminal.run(`docker stop -t 200 ${name}-clock1`);
  expect(await terminal.run('rollcall ps')).toContain('clock1: it was stopped');
  expect((await deploy()).match(/\w+(?= +started)/g)).toEqual(['clock1']);
  expect(await runs()).toEqual(['quick', 'slow']);
});

test('a server has its stop_grace_period to exit after the signal', async () => {
  await terminal.run(`docker stop ${name}-site1`);
  expect(await terminal.run(`docker wait ${name}-site1`)).toBe('0\n');
});
