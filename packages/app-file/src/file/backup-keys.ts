/** The keys under `x-rollcall.backup`. */
import { posix } from 'node:path';
import * as v from 'valibot';
import { scheduleKeys } from './schedule.ts';
import { boolean, integer, isMapping, mapping, scalar, text, texts, variables } from './values.ts';

/** The name under which the balancers' certificates are listed among the services. */
export const CERTIFICATES = 'certificates';

const KINDS = new Map(
  Object.entries({
    postgres: 'postgres',
    postgresql: 'postgres',
    mysql: 'mysql',
    mariadb: 'mysql',
    sqlite: 'sqlite',
    sqlite3: 'sqlite',
    volumes: 'volumes',
    none: 'none',
  } as const),
);

/** https://restic.readthedocs.io/en/stable/030_preparing_a_new_repo.html */
const REMOTE =
  /^(s3:(https?:\/\/|(?!https?:))[^\s/]+\/[^\s/].*|rest:https?:\/\/[^\s/]+\S*|sftp:(\/\/[^\s/]+\/|[^\s/:]+:).+)$/;
const LOOPBACK = /^(s3|rest|sftp):(https?:)?(\/\/)?([^/]*@)?(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/i;

/** An empty value turns backups off, so that it can depend on a variable. */
const repository = scalar(
  (given) =>
    LOOPBACK.test(given.trim())
      ? 'is a loopback address, which leads to the backup container itself: use host.docker.internal for the server'
      : 'must be s3:HOST/BUCKET, sftp:USER@HOST:PATH, rest:https://HOST/PATH, or an absolute directory on the server',
  (given) => {
    const value = given
      .trim()
      .replace(/^\w+:/, (scheme) => scheme.toLowerCase())
      .replace(/^local:(?=\/)/, '');
    if (value === '' || (REMOTE.test(value) && !LOOPBACK.test(value))) return value;
    const directory = /^\/[^:\p{Cc}]+$/u.test(value) ? posix.resolve(value) : undefined;
    return directory === '/' ? undefined : directory;
  },
);

const commandLine = scalar('must be a command line, or a list of words', (line) => line.trim());
const command = v.lazy((value) => (Array.isArray(value) ? texts : commandLine));

const custom = v.pipe(
  mapping({ dump: command, restore: command }, true),
  v.transform(({ dump = '', restore = '' }) => ({ kind: 'custom' as const, dump, restore })),
  v.check(
    ({ dump, restore }) => dump.length > 0 && restore.length > 0,
    'needs two commands: dump, which writes to stdout, and restore, which reads from stdin',
  ),
);

const named = scalar(
  'must be postgres, mysql, mariadb, sqlite, volumes, none, or { dump: COMMAND, restore: COMMAND }',
  (word) => {
    const kind = KINDS.get(word.trim().toLowerCase());
    return kind && { kind };
  },
);

const count = integer(0, 100_000);
const counts = v.pipe(
  mapping({ last: count, hourly: count, daily: count, weekly: count, monthly: count, yearly: count }, true),
  v.check(
    (all) => Object.values(all).some(Boolean),
    'needs a count above 0. To remove no snapshots, use keep: all',
  ),
);
const all = scalar('must be all, or a mapping such as { daily: 7, weekly: 4 }', (word) =>
  word.trim().toLowerCase() === 'all' ? {} : undefined,
);

export const backupKeys = mapping(
  {
    repository,
    password: text,
    environment: variables,
    'ssh-key': text,
    'known-hosts': text,
    ca: text,
    ...scheduleKeys,
    'before-deploy': boolean,
    'restore-test': scalar('must be daily, weekly, monthly or never', (word) =>
      (['daily', 'weekly', 'monthly', 'never'] as const).find((each) => each === word.trim().toLowerCase()),
    ),
    keep: v.lazy((value) => (isMapping(value) ? counts : all)),
    services: v.pipe(
      v.custom(isMapping, 'must be a mapping, such as { db: postgres }'),
      v.record(
        v.string(),
        v.lazy((value) => (isMapping(value) ? custom : named)),
      ),
    ),
  },
  true,
);

export type BackupKeys = v.InferOutput<typeof backupKeys>;
