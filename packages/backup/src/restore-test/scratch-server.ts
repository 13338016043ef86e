/**
 * A temporary database server inside the backup node, which has the database's image. Neither the server nor its
 * clients can open a network socket, so they reach no live data.
 */

import { createReadStream } from 'node:fs';
import { chown, mkdir, readFile } from 'node:fs/promises';
import { compareWithDump } from '../comparison/compare.ts';
import type { Source } from '../config.ts';
import { isInstalled, type ProgramOptions, run } from '../program.ts';
import type { Address } from '../sources/database.ts';
import { counted, imageVariable } from '../sources/database.ts';
import { Mysql } from '../sources/mysql.ts';
import { quoted } from '../sources/mysql-script.ts';
import { Postgres } from '../sources/postgres.ts';

const START_WAIT_MS = 5 * 60_000;
const NOBODY = 65_534;

interface Recipe {
  readonly initialize: readonly string[];
  readonly serve: readonly string[];
  /** Asks the server to exit cleanly. */
  readonly shutDown: (server: ProgramOptions) => Promise<unknown>;
  readonly client: Postgres | Mysql;
  /** SQL for what the image's entrypoint would have done. */
  readonly setup?: string;
}

/** Loads a dump, restarts the server, and compares its data with the dump. @returns a description of what was loaded */
export async function loadIntoScratch(
  source: Extract<Source, Address>,
  dump: string,
  directory: string,
  outer: AbortSignal,
): Promise<string> {
  const over = new AbortController();
  const options = { signal: AbortSignal.any([outer, over.signal]), failure: 'LOAD_FAILED' } as const;
  const { initialize, serve, shutDown, client, setup } = await { postgres, mysql }[source.kind](
    source,
    directory,
    options,
  );
  const server = { ...options, ...(await account(source.kind)), isOffline: true };
  await mkdir(directory, { mode: 0o700 });
  await chown(directory, server.uid, server.gid);
  await run(initialize, server);
  let serving: Promise<void> | undefined;
  const start = async () => {
    // PostgreSQL's backends leave their process group, so only the server can stop them.
    serving = run(serve, {
      ...server,
      ...(source.kind === 'postgres' && { stopSignal: 'SIGQUIT' }),
    }).catch((error: unknown) => over.abort(error));
    await client.connect(START_WAIT_MS);
  };
  try {
    await start();
    if (setup) await client.query(setup);
    const { summary, omitted } = await client.load(() => createReadStream(dump));
    await shutDown(server);
    await serving;
    await start();
    const comparison = await compareWithDump(client, dump, { isUpload: false, signal: options.signal });
    const omissions = omitted.length > 0 ? [`${counted(omitted.length, 'part')} left out`] : [];
    return [summary, comparison, ...omissions].join('; ');
  } catch (error) {
    throw over.signal.reason ?? error;
  } finally {
    over.abort();
    await serving;
  }
}

async function account(name: string): Promise<{ uid: number; gid: number }> {
  const entries = (await readFile('/etc/passwd', 'utf8')).split('\n').map((line) => line.split(':'));
  const [, , uid = NOBODY, gid = NOBODY] = entries.find(([user]) => user === name) ?? [];
  return { uid: Number(uid), gid: Number(gid) };
}

/** It takes from the live server the settings that decide whether a dump loads. */
async function postgres(address: Address, directory: string, options: ProgramOptions): Promise<Recipe> {
  const live = new Postgres(address, options);
  const [programs] = await live.query("SELECT setting FROM pg_config WHERE name = 'BINDIR'");
  const inherited = await live.query(`SELECT name || '=' || setting FROM pg_settings
    WHERE name IN ('shared_preload_libraries', 'max_locks_per_transaction', 'max_connections', 'dynamic_library_path')
    OR name ~ '[.](database|database_name|dbname|license|getkey_script)$'`);
  // An entrypoint may generate them. The load reports one that is still missing.
  for (const locale of await live.query(
    'SELECT datcollate FROM pg_database UNION SELECT datctype FROM pg_database',
  )) {
    const [, language] = /^([a-z]+_[A-Z]+)\.utf-?8$/i.exec(locale) ?? [];
    if (language)
      await run(['localedef', '-i', language, '-f', 'UTF-8', locale], options).catch(() => undefined);
  }
  const port = 5432;
  const settings = [
    ...inherited,
    ...[
      'listen_addresses=',
      `port=${port}`,
      `unix_socket_directories=${directory}`,
      'max_logical_replication_workers=0',
    ],
    ...['shared_buffers=32MB', 'max_wal_size=128MB', 'fsync=off', 'full_page_writes=off', 'autovacuum=off'],
    // A killed server would leave its segments in /dev/shm.
    ...['dynamic_shared_memory_type=mmap', 'log_min_messages=fatal'],
  ];
  const data = ['-D', `${directory}/data`];
  return {
    initialize: [
      `${programs}/initdb`,
      ...data,
      '-U',
      live.user,
      ...'-N -A trust -E UTF8 --no-locale'.split(' '),
    ],
    serve: [`${programs}/postgres`, ...data, ...settings.flatMap((each) => ['-c', each])],
    shutDown: (server) => run([`${programs}/pg_ctl`, 'stop', ...data, '--mode=fast', '--no-wait'], server),
    client: new Postgres({ host: directory, port }, { ...options, isOffline: true }),
  };
}

async function mysql(address: Address, directory: string, options: ProgramOptions): Promise<Recipe> {
  const live = new Mysql(address, options);
  await live.connect(0);
  const inherited = await live.query(`SHOW GLOBAL VARIABLES WHERE variable_name IN ('lower_case_table_names',
    'partial_revokes', 'innodb_page_size', 'innodb_strict_mode', 'innodb_default_row_format', 'character_set_server', 'collation_server')`);
  const plugins = await live.query(`SELECT DISTINCT plugin_library FROM information_schema.plugins
    WHERE plugin_library IS NOT NULL AND plugin_status = 'ACTIVE' AND plugin_type IN ('STORAGE ENGINE', 'AUTHENTICATION', 'FTPARSER')`);
  // Views need their definers.
  const accounts = ['root', imageVariable('MARIADB_USER', 'MYSQL_USER') ?? 'root']
    .map((user) => `${quoted(user)}@'%'`)
    .map((each) => `CREATE USER IF NOT EXISTS ${each}; GRANT ALL ON *.* TO ${each};`);
  // Events need their time zones, but do not run here, so one without rules stands for all.
  const zones = [
    "INSERT INTO mysql.time_zone VALUES (1, 'N'); INSERT INTO mysql.time_zone_transition_type VALUES (1, 0, 0, 0, 'UTC');",
    ...(await live.query('SELECT DISTINCT HEX(time_zone) FROM information_schema.events')).map(
      (name) => `INSERT IGNORE INTO mysql.time_zone_name VALUES (X'${name}', 1);`,
    ),
  ];
  const socket = `${directory}/socket`;
  const client = new Mysql({ socket }, { ...options, isOffline: true });
  const common = [
    ...[
      '--no-defaults',
      `--datadir=${directory}/data`,
      `--tmpdir=${directory}`,
      '--innodb-buffer-pool-size=64M',
    ],
    ...inherited.map((row) => `--${row.replace('\t', '=')}`),
  ];
  const [server, installer] = isInstalled('mariadbd')
    ? ['mariadbd', 'mariadb-install-db']
    : ['mysqld', 'mysql_install_db'];
  return {
    initialize: live.isMariadb
      ? [
          installer,
          ...common,
          '--skip-name-resolve',
          '--skip-test-db',
          '--auth-root-authentication-method=normal',
        ]
      : [server, ...common, '--initialize-insecure'],
    serve: [
      ...[server, ...common, `--socket=${socket}`, `--pid-file=${directory}/pid`],
      ...[
        '--skip-networking',
        '--loose-mysqlx=OFF',
        '--loose-mysql-native-password=ON',
        '--event-scheduler=OFF',
        '--skip-log-bin',
      ],
      ...['--performance-schema=OFF', '--innodb-flush-log-at-trx-commit=0'],
      ...plugins.map((library) => `--plugin-load-add=${library}`),
    ],
    setup: [...accounts, ...zones].join('\n'),
    shutDown: () => client.query('SHUTDOWN'),
    client,
  };
}
