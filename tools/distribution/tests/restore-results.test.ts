/** A restore with custom commands is judged by its result, and a dump that has collapsed is no backup. */
import { withPackages } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type BackupApp, openBackupApp, redisCommandsOfGuide } from './backup-app.ts';

const REDIS = `${withPackages(['redis-server'], 'rollcall/debian:trixie')}
WORKDIR /data
EXPOSE 6379`;

/** The password is only in `dump`, and redis-cli exits with 0 when the server rejects `shutdown`. */
const WITHOUT_LOGIN = {
  dump: 'redis-cli -h cache -a pw --rdb /tmp/dump.rdb >&2 && cat /tmp/dump.rdb',
  restore: 'redis-cli -h cache shutdown nosave && tee /data/dump.rdb > /data/appendonly.aof',
};
const POSTGRES_LOGIN = 'export PGHOST=db PGUSER=postgres PGPASSWORD="$$POSTGRES_PASSWORD"';
const pgDump = (restore: string) => ({
  dump: `${POSTGRES_LOGIN}; pg_dump --format=custom`,
  restore: `${POSTGRES_LOGIN}; ${restore}`,
});
const BROKEN = { cache: WITHOUT_LOGIN, db: pgDump('cat > /dev/null') };
const DONE = /exit 0\n$/;

// The tests build on each other.
let app: BackupApp;
let image: string;

const redis = (line: string) =>
  app.terminal.run(
    `docker exec $(docker ps -qf name=^${app.name}-cache) redis-cli --no-auth-warning -a pw ${line}`,
  );
const addKeys = (prefix: string, count: number, options = '') =>
  redis(`eval "for n = 1, ${count} do redis.call('set', '${prefix}' .. n, n${options}) end" 0`);
const restore = (line: string) => app.rollcall(`restore ${line} --yes --ready-limit 200`);

function deploy(services: object, environment = {}, options = ''): Promise<string> {
  const command = 'redis-server --requirepass pw --repl-diskless-sync-delay 0';
  const cache = { image, command, environment, volumes: ['files:/data'] };
  const web = { volumes: [], environment: { options }, depends_on: ['cache'] };
  const changes = { backup: { services }, web, services: { cache } };
  return app.deploy(changes, `--skip-backup ${options}`);
}

beforeAll(async () => {
  app = await openBackupApp('results');
  image = await app.stage.image(`${app.name}-cache`, REDIS);
  expect(await deploy(BROKEN)).toMatch(DONE);
  await addKeys('account', 5001);
  await app.sql("CREATE TABLE notes AS SELECT 'saved' AS text");
  expect(await app.rollcall('backup')).toMatch(DONE);
}, 900_000);

afterAll(() => app?.close());

test('a command that fails with exit code 0 replaces nothing', async () => {
  const output = await restore('cache');
  expect(await redis('dbsize')).toBe('5001\n');
  expect(output).toMatch(/has 0 of 5001 keys.*NOAUTH.*nothing was changed.*exit 1\n$/s);
});

test('a command that discards a dump of one row fails the check, unless it is partial', async () => {
  expect(await restore('db --check')).toMatch(
    /most of its data is missing.*restore\s+with\s+--partial.*exit 1\n$/s,
  );
  expect(await restore('db --check --partial')).toMatch(/not restored in db: most of the data.*exit 0\n$/s);
});

test('a rehearsal does not pass on such a copy', async () => {
  expect(await deploy(BROKEN, {}, '--rehearse')).toMatch(/most of its data is missing.*exit 1\n$/s);
});

test("pg_restore and the guide's commands for Redis restore the same snapshots", async () => {
  const services = { cache: await redisCommandsOfGuide(), db: pgDump('pg_restore --dbname=postgres') };
  expect(await deploy(services, { REDISCLI_AUTH: 'pw' })).toMatch(DONE);
  await redis('flushall');
  await app.sql('DELETE FROM notes');
  expect(await app.rollcall('backup cache')).toMatch(/has become empty.*5001 keys.*only 0.*exit 1\n$/s);
  expect(await restore('')).toMatch(/5001 of 5001 keys.*exit 0\n$/s);
  expect([await redis('dbsize'), await app.sql('TABLE notes')]).toEqual(['5001\n', 'saved\n']);
});

test('the backup after a restore is compared with the restored snapshot, not with a larger one since', async () => {
  const backUp = async () => /backed up as (\w+)/.exec(await app.rollcall('backup cache'))?.[1];
  const small = await backUp();
  await addKeys('junk', 100_000);
  expect(await backUp()).toBeDefined();
  expect(await restore(`cache --snapshot ${small}`)).toMatch(/5001 of 5001 keys.*exit 0\n$/s);
  expect(await app.rollcall('backup cache')).toMatch(DONE);
});

test('keys that have expired are missed by neither a restore nor a backup', async () => {
  const seconds = 45;
  await redis('flushall');
  await addKeys('session', 5000, `, 'ex', ${seconds}`);
  expect(await app.rollcall('backup cache --force')).toMatch(DONE);
  expect(await redis('dbsize')).toBe('5000\n');
  await expect.poll(() => redis('dbsize'), { timeout: 2000 * seconds, interval: 1000 }).toBe('0\n');
  expect(await restore('cache --check')).toMatch(/0 of 0 keys.*exit 0\n$/s);
  expect(await app.rollcall('backup cache')).toMatch(DONE);
});
