/** The server tests its own backups, and a database's second volume is part of them. */
import { until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type BackupApp, openBackupApp } from './backup-app.ts';
import { WebhookInbox } from './webhook-inbox.ts';

// The tests build on each other.
let app: BackupApp;
let inbox: WebhookInbox;

const inDatabase = (script: string) => app.terminal.run(`rollcall exec db -- sh -ec '${script}' < /dev/null`);

beforeAll(async () => {
  app = await openBackupApp('retest');
  inbox = await WebhookInbox.open(app.stage);
  const changes = {
    backup: { services: { db: 'postgres' }, keep: { last: 1 } },
    cluster: { notify: { url: inbox.url, resources: false } },
    db: { volumes: ['db:/var/lib/postgresql/data', 'files:/exports'] },
    web: { volumes: [] },
  };
  expect(await app.deploy(changes, '--skip-backup')).toMatch(/exit 0\n$/);
  await inDatabase('echo saved > /exports/report.csv');
  // The row no longer passes its constraint, which only a load notices.
  await app.sql(`CREATE TABLE notes AS SELECT 'saved' AS text; CREATE FUNCTION ok(int) RETURNS bool RETURN true;
    CREATE TABLE odd (n int CHECK (ok(n))); INSERT INTO odd VALUES (1); CREATE OR REPLACE FUNCTION ok(int) RETURNS bool RETURN false`);
});

afterAll(() => app?.close());

test('a dump that does not load raises an alert with repair steps', async () => {
  expect(await app.rollcall('jobs backup-db --run')).toMatch(/its restore test failed.*exit 1\n$/s);
  expect(await app.rollcall('backups')).toMatch(
    /db +failed; never passed.*odd_n_check.*restore db --check --partial/s,
  );
  await inbox.find(/restore test failed\. For the repair steps, run: rollcall backups/);
});

test('a partial restore lists what is missing, and returns the second volume', async () => {
  await inDatabase('rm /exports/report.csv');
  await app.sql('DELETE FROM notes');
  expect(await app.rollcall('restore db --partial --yes --ready-limit 200')).toMatch(
    /not restored in db: the rows of odd.*the files in \/exports.*exit 0\n$/s,
  );
  expect([await app.sql('TABLE notes'), await inDatabase('cat /exports/*')]).toEqual(['saved\n', 'saved\n']);
});

test('the next run repeats the test, and ps shows its result', async () => {
  expect(await app.rollcall('jobs backup-db --run')).toMatch(/exit 0\n$/);
  await until('ps to show it', () => app.rollcall('ps'), {
    accept: (text) => /backup-db .* passed .* ago \(2 tables/.test(text),
  });
  // Retention has removed the first dump together with its files.
  expect(JSON.parse(await app.restic('snapshots --json'))).toHaveLength(2);
});

test('maintenance mode mentions the workers that keep writing', async () => {
  expect(await app.rollcall('maintenance web')).toContain(
    'workers and jobs keep running, and can still write: web',
  );
});
