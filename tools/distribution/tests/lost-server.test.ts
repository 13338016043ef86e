/** The Django example loses its server, and one command brings it back on another. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  AcmeServer,
  copyExample,
  POSTGRES,
  RemoteServer,
  ResticServer,
  Stage,
  until,
} from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { GuestbookClient } from './guestbook-client.ts';
import { randomLetters, removeNamed } from './named.ts';
import { operatorOf } from './operator.ts';
import { PYTHON } from './stand-in-images.ts';

const DOMAIN = 'guestbook.rollcall.test';

test('a new server has every row from before the backup and the same certificate, and is never empty', async () => {
  const project = `guestbook${randomLetters()}`;
  const stage = await Stage.open('lost-server');
  onTestFinished(() => removeNamed(stage.docker, project).finally(() => stage.close()));
  const network = await stage.network();
  const startServer = () => RemoteServer.start(stage, { ports: [443], network, aliases: [DOMAIN] });
  const [python, postgres, ca, repository, old] = await Promise.all([
    stage.image('python', PYTHON),
    stage.image('postgres', POSTGRES),
    AcmeServer.start({ stage, network }),
    ResticServer.start(stage, { network }),
    startServer(),
  ]);
  const directory = await copyExample(stage, 'django', { python, postgres });
  const { ROLLCALL_HTTPS: _isOn, ...variables } = ca.variables;
  await writeFile(
    join(directory, 'compose.override.yaml'),
    JSON.stringify({ 'x-rollcall': { 'balancer-env': variables } }),
  );
  await writeFile(
    join(directory, '.env'),
    `COMPOSE_PROJECT_NAME=${project}
SERVER=${old.host}
DOMAIN=${DOMAIN}
HTTPS=true
SECRET_KEY=key
DB_PASSWORD=password
BACKUP_REPOSITORY=${repository.url()}
BACKUP_PASSWORD=${repository.password}
`,
  );
  const before = await operatorOf(old, directory);
  await before.succeed("sed -i '/^RUN pip install/d' Dockerfile");
  // The stand-in is PostgreSQL 17.
  await before.succeed("sed -i 's|db:/var/lib/postgresql$|&/data|' compose.yaml");
  await before.succeed('rollcall deploy --ready-limit 600');

  const writer = new GuestbookClient(old.port(443), DOMAIN);
  onTestFinished(() => writer.stop());
  writer.start();
  const { fingerprint } = await until("entries, and the CA's certificate", () => writer.read(), {
    accept: ({ issuer, entries }) => issuer.includes('Pebble') && entries.length === 10,
  });
  const readSecret = 'rollcall exec ha -- cat /var/lib/rollcall/https/secret';
  const secret = await before.succeed(readSecret);
  writer.takeFailures();
  const committed = [...writer.acknowledged];
  await before.succeed('rollcall backup');
  expect(writer.acknowledged.length).toBeGreaterThan(committed.length);
  expect(writer.takeFailures()).toEqual([]);
  await old.destroy();
  await writer.stop();
  const orders = async () => (await ca.log()).match(/POST \/(order-plz|sign-me-up)/g)?.length;
  const ordersBefore = await orders();
  expect(ordersBefore).toBeGreaterThan(0);

  const server = await startServer();
  const after = await operatorOf(server, directory);
  const reader = new GuestbookClient(server.port(443), DOMAIN);
  const pages: { at: number; entries: string[]; fingerprint: string }[] = [];
  const poll = async () => {
    const page = await reader.read().catch(() => undefined);
    if (page) pages.push({ ...page, at: performance.now() });
  };
  const started = performance.now();
  let isOver = false;
  const [output] = await Promise.all([
    after.succeed('rollcall restore --ready-limit 600').finally(() => {
      isOver = true;
    }),
    until('the recovery', () => poll().then(() => isOver), { limitMs: 1_000_000 }),
  ]);
  const seconds = (at = Number.NaN) => ((at - started) / 1000).toFixed(0);
  console.log(
    `${output}First page after ${seconds(pages[0]?.at)} s, done after ${seconds(performance.now())} s`,
  );

  expect(output).toContain('No migrations to apply');
  expect(new Set(pages.map(({ entries }) => entries.length))).toEqual(new Set([10]));
  expect(new Set(pages.map((page) => page.fingerprint))).toEqual(new Set([fingerprint]));
  expect(await orders()).toBe(ordersBefore);
  expect(await after.succeed(readSecret)).toBe(secret);
  const rows = await after.succeed(
    "rollcall exec db -- psql -U postgres -Atc 'SELECT id FROM guestbook_entry'",
  );
  expect(rows.split('\n').map(Number)).toEqual(expect.arrayContaining(committed));
  expect(await after.succeed('rollcall deploy')).toContain('No changes.');
}, 2_400_000);
