import { afterAll, beforeAll, expect, test } from 'vitest';
import { type BackupApp, openBackupApp } from './backup-app.ts';
import { withName } from './named.ts';

// The tests build on each other.
let app: BackupApp;

const inWeb = (script: string) => app.terminal.run(`docker exec ${app.name}-s1 sh -c '${script}'`);
const data = async () => (await app.sql('TABLE notes')) + (await inWeb('ls /data'));
const objects = async () =>
  (await withName(app.stage.docker, app.name)).filter((each) => !each.startsWith('image'));
const [SAVED, LATER] = ['saved\nsaved\n', 'saved\nlater\nlater\nsaved\n'];

beforeAll(async () => {
  app = await openBackupApp('restore');
  expect(await app.deploy({}, '--skip-backup')).toMatch(/exit 0\n$/);
  await app.sql("CREATE TABLE notes AS SELECT 'saved' AS text");
  await inWeb('touch /data/saved');
  expect(await app.rollcall('backup')).toMatch(/exit 0\n$/);
  await app.sql("INSERT INTO notes VALUES ('later')");
  await inWeb('touch /data/later');
});

afterAll(() => app?.close());

test('a check and an unconfirmed restore change nothing', async () => {
  const before = await objects();
  const checked = await app.rollcall('restore --check db');
  expect(checked).not.toContain('uses the deployed settings');
  expect(checked).toMatch(/db can be restored: .*1 table.*\nexit 0\n$/);
  expect(await app.rollcall('restore')).toMatch(
    /stop +db.*restore +db +snapshot.*need confirmation.*exit 1\n$/s,
  );
  expect([await objects(), await data()]).toEqual([before, LATER]);
});

test('a restore replaces a database and a volume, and only adds a volume with the old data', async () => {
  const before = await objects();
  expect(await app.rollcall('restore --yes --ready-limit 200')).toMatch(
    /web was restored: 1 file.*exit 0\n$/s,
  );
  expect(await data()).toBe(SAVED);
  expect((await objects()).filter((each) => !before.includes(each))).toEqual([
    expect.stringMatching(/^volume .*-before-restore-/),
  ]);
});

test('--undo returns to the old data', async () => {
  expect(await app.rollcall('restore --undo --yes --ready-limit 200')).toMatch(/exit 0\n$/);
  expect(await data()).toBe(LATER);
});
