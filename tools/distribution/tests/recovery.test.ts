import { expect, onTestFinished, test } from 'vitest';
import { openBackupApp } from './backup-app.ts';

test('an app whose volumes were deleted only starts again with its data', async () => {
  const app = await openBackupApp('recovery');
  onTestFinished(() => app.close());
  // The database has only the anonymous volume of its image.
  const file = { db: { volumes: [] } };
  expect(await app.deploy(file, '--skip-backup')).toMatch(/exit 0\n$/);
  await app.sql('CREATE TABLE kept AS SELECT 42');
  await app.terminal.run("rollcall exec web -- sh -c 'echo photo > /data/upload'");
  await app.terminal.run('rollcall backup && rollcall down --volumes');

  // The backup with which a recovery finishes logs in with this password.
  const next = { db: { ...file.db, environment: { POSTGRES_PASSWORD: 'another-secret' } } };
  expect(await app.deploy(next, '--skip-backup --yes')).toMatch(
    /db and web would start without.*\[DATA_MISSING\]/,
  );
  expect(await app.rollcall('restore --ready-limit 200')).toMatch(/db +backed up[\s\S]*exit 0\n$/);
  expect(await app.sql('TABLE kept')).toBe('42\n');
  expect(await app.terminal.run('rollcall exec web -- cat /data/upload')).toBe('photo\n');
}, 1_200_000);
