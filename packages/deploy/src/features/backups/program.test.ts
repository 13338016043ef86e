import { expect, it } from 'vitest';
import { BackupFailure, withServerPaths } from './program.ts';

it.each([
  ['DUMP_FAILED', 'psql could not start (spawn psql ENOENT)', 'services.db names the right kind'],
  ['DUMP_FAILED', 'mysql could not start (spawn mysql ENOENT)', 'services.db names the right kind'],
  ['DUMP_FAILED', 'psql exited with code 2', 'accepts the login'],
  ['NO_REPOSITORY', '', 'its disk is mounted'],
] as const)('gives advice for %s %j', (reason, output, advice) => {
  expect(new BackupFailure('backup', 'db', reason, output).advice.at(-1)).toContain(advice);
});

it("names a repository by the server's directory", () => {
  const spec = {
    image: 'backup',
    env: {},
    volumes: { '/rollcall/repository': '/mnt/disk:/rollcall/repository' },
  };
  expect(withServerPaths('stat /rollcall/repository/config', spec)).toBe('stat /mnt/disk/config');
});
