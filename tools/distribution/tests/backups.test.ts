import { afterAll, beforeAll, expect, test } from 'vitest';
import { type BackupApp, openBackupApp } from './backup-app.ts';

// The tests build on each other: each starts from the state that the previous one left.
let app: BackupApp;

beforeAll(async () => {
  app = await openBackupApp('backups');
});

afterAll(() => app?.close());

test('the first deploy creates the repository, and tests each backup', async () => {
  expect(await app.deploy()).toMatch(/repository created.*db +backed up.*web +backed up.*exit 0\n$/s);
  expect(await app.rollcall('jobs')).toMatch(/backup-db +0 3 29 2 \*.*\nbackup-web /);
  expect(await app.terminal.run(`docker inspect $(docker ps -aqf name=${app.name})`)).not.toContain('$ecret');
});

test('plain restic reads what `backup` saves', async () => {
  await app.sql("CREATE TABLE notes AS SELECT 'first note' AS text");
  await app.terminal.run("rollcall exec web -- sh -c 'echo picture > /data/upload'");
  expect(await app.rollcall('backup')).toMatch(
    /db .* postgres +manual +[\d.]+ kB\n.* web .* volumes +manual +8 B\nexit 0\n$/,
  );
  expect(await app.restic(`dump --host ${app.name} --tag db latest db.sql`)).toContain('first note');
  expect(await app.restic(`dump --host ${app.name} --tag web latest /files/data/upload`)).toBe('picture\n');
});

test('a wrong password is rejected before anything changes', async () => {
  const containers = () => app.terminal.run(`docker ps -qf name=${app.name}`);
  const before = await containers();
  const output = await app.deploy({ backup: { password: 'mistyped' }, web: { environment: { VERSION: 2 } } });
  expect(output).toMatch(/the password does not open the repository.*Nothing was changed.*exit 1\n$/s);
  expect(output).not.toContain('mistyped');
  expect(await containers()).toBe(before);
});

test('an ordinary deploy involves neither the backup nodes nor the repository', async () => {
  const plan = await app.deploy({ web: { environment: { VERSION: 2 } } }, '--dry-run');
  expect(plan.match(/^ {2}.*/gm)).toEqual(['  replace  web  1 node; environment: VERSION']);
});

test("a backup removes the lock that another service's killed backup has left", async () => {
  const leaveLock = `mkfifo /tmp/input; /opt/rollcall/bin/restic --repo /rollcall/repository --no-cache key passwd --new-password-file /tmp/input &
    until ls /rollcall/repository/locks | grep -qxE "[0-9a-f]+"; do sleep 0.05; done; kill -9 $!; wait`;
  await app.terminal.run(
    `rollcall exec backup-db -- env 'RESTIC_PASSWORD=backup-$ecret' sh -c '${leaveLock}' < /dev/null`,
  );
  expect(await app.restic('list locks --no-lock')).not.toBe('');
  expect(await app.rollcall('backup web')).toMatch(/exit 0\n$/);
  expect(await app.restic('list locks --no-lock')).toBe('');
});

test('the snapshots outlive the app and its volumes', async () => {
  expect(await app.rollcall('down --volumes --yes')).toMatch(/exit 0\n$/);
  expect(await app.terminal.run(`docker volume ls -qf name=rollcall.backup.${app.name}`)).toBe('');
  expect(await app.snapshots('db')).toMatchObject([{ reason: 'manual' }, { reason: 'deploy' }]);
});
