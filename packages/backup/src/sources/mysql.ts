/** The databases and accounts of a MySQL or MariaDB server, as one SQL script. */

import { BackupError } from '../errors.ts';
import { type Chunks, isInstalled, lines, type ProgramOptions, prefixed, run, stream } from '../program.ts';
import {
  type Address,
  contentOf,
  counted,
  type Database,
  type Dump,
  describeTables,
  fromHex,
  imageVariable,
  type Loaded,
  Omissions,
  type Survey,
  type Table,
  waitUntil,
} from './database.ts';
import { mysqlRows } from './dump-rows.ts';
import { listRoutines, routineScript } from './mysql-routines.ts';
import { adaptAccounts, isGrantOnObject, quoted } from './mysql-script.ts';

/** These belong to one installation: their layout changes between versions, and the image sets their passwords. */
export const SYSTEM_DATABASES = `('mysql', 'sys', 'information_schema', 'performance_schema', '#mysql50#lost+found')`;
const SYSTEM_USERS = /^(|root|healthcheck|debian-sys-maint|mariadb\.sys|mysql\..+)$/;
/** A table, a column or a routine does not exist. */
const NO_OBJECT = /^ERROR (1146|1054|1305) /;
/** Errors from 2000 to 2999 are the client's, such as a lost connection. */
const SERVER_ERROR = /^ERROR [13-9]\d+ /;
const NOT_CONNECTED = /ERROR 20(02|03|05|13)/;

/** These last until the scratch server stops. Events would change the data during the load. */
const LOAD_SETTINGS = `
  SET GLOBAL max_allowed_packet = 1073741824, GLOBAL log_bin_trust_function_creators = 1;
  SET @statement = IF(@@event_scheduler = 'ON', 'SET GLOBAL event_scheduler = OFF', 'DO 0');
  PREPARE statement FROM @statement; EXECUTE statement`;

const variable = (name: string) => imageVariable(`MARIADB_${name}`, `MYSQL_${name}`);
const script = (statements: readonly string[]) => statements.map((each) => `${each};\n`).join('');

export class Mysql implements Database {
  readonly #options: ProgramOptions;
  readonly #client: string[];
  readonly #dumper: string[];
  readonly isRoot: boolean;
  /** The database that the image creates. */
  readonly main = variable('DATABASE');
  readonly measure = mysqlRows;
  isMariadb = false;

  /** @param address a socket is that of a restore test's server, whose root has no password */
  constructor(address: Address | { readonly socket: string }, options: ProgramOptions) {
    const { user, password } = 'socket' in address ? { user: 'root', password: undefined } : login();
    const args =
      'socket' in address
        ? ['--no-defaults', '--protocol=socket', '--host=localhost', `--socket=${address.socket}`]
        : ['--protocol=tcp', `--host=${address.host}`, ...(address.port ? [`--port=${address.port}`] : [])];
    args.push(`--user=${user}`, '--default-character-set=utf8mb4', '--max-allowed-packet=1G');
    const [client, dumper] = isInstalled('mariadb-dump')
      ? ['mariadb', 'mariadb-dump']
      : ['mysql', 'mysqldump'];
    this.#client = [client, ...args, '--connect-timeout=20', '--batch', '--raw', '--skip-column-names'];
    this.#client.push('--binary-mode', '--comments');
    this.#dumper = [dumper, ...args, '--single-transaction', '--comments', '--events', '--no-tablespaces'];
    this.isRoot = user === 'root';
    this.#options = { ...options, env: { ...process.env, MYSQL_PWD: password } };
  }

  async connect(waitMs: number): Promise<void> {
    const isUp = () =>
      this.query('DO 0').then(
        () => true,
        ({ message }) => !NOT_CONNECTED.test(message),
      );
    await waitUntil(isUp, waitMs, this.#options.signal);
    this.isMariadb = /mariadb/i.test((await this.query('SELECT VERSION()')).join());
  }

  async survey(): Promise<Survey> {
    const tables = await this.tables();
    const { length } = tables.filter(({ engine }) => /^(MyISAM|Aria)$/.test(engine));
    const warning = `The dump is consistent under writes only for InnoDB, and not for ${counted(length, 'MyISAM or Aria table')}.`;
    const hidden = (await listRoutines(this))
      .filter(({ isReadable }) => !isReadable)
      .map(
        ({ title }) =>
          `${title} is not saved, because the app's user cannot read it. A restore takes it from the init scripts.`,
      );
    return {
      content: contentOf(tables, this.main),
      warnings: [...(length > 0 ? [warning] : []), ...hidden],
    };
  }

  /** A view needs the privileges of its definer, but a privilege on a table needs that table. */
  async *dump(except: readonly string[] = []): Chunks {
    const accounts = this.isRoot ? await this.#accounts() : [];
    yield script(['SET NAMES utf8mb4', ...accounts.filter((each) => !isGrantOnObject(each))]);
    const databases = (await this.databases()).filter((name) => !except.includes(name));
    const dialect = this.isMariadb ? '--loose-dump-history' : '--loose-set-gtid-purged=OFF';
    const routines = (await listRoutines(this)).filter(({ database }) => !except.includes(database));
    const areReadable = routines.every(({ isReadable }) => isReadable);
    for (const routine of areReadable ? [] : routines) {
      const [row = ''] = await this.query(`SHOW CREATE DATABASE IF NOT EXISTS ${quoted(routine.database)}`);
      yield `${row.slice(routine.database.length + 1)};\n${await routineScript(this, routine)}`;
    }
    if (databases.length > 0)
      yield* stream(
        [...this.#dumper, dialect, `--routines=${Number(areReadable)}`, '--databases', '--', ...databases],
        this.#options,
      );
    yield script(accounts.filter(isGrantOnObject));
  }

  /** @param prepare runs on the emptied server */
  async load(dump: Dump, isPartial = false, prepare?: () => Promise<void>): Promise<Loaded> {
    if (this.isRoot) await this.query(LOAD_SETTINGS);
    const initial = new Map<string, string>();
    for (const routine of await listRoutines(this))
      if (routine.isReadable && !routine.isPlaceholder)
        initial.set(routine.title, await routineScript(this, routine));
    await this.query(script((await this.databases()).map((name) => `DROP DATABASE ${quoted(name)}`)));

    await prepare?.();
    const omissions = new Omissions();
    const grants: string[] = [];
    const plugins = await this.query(
      "SELECT plugin_name FROM information_schema.plugins WHERE plugin_status = 'ACTIVE'",
    );
    const input = adaptAccounts(dump(), plugins, {
      onGrant: (statement) => grants.push(statement),
      onLostPassword(account, plugin) {
        if (account.replace(/[`']/g, '') !== `${variable('USER')}@%`)
          omissions.add(
            `the password of ${account}, because this server lacks ${plugin}; set one with ALTER USER`,
          );
      },
    });
    await this.#execute(input, omissions, isPartial ? SERVER_ERROR : undefined);
    await this.#execute(grants.join('\n'), omissions, isPartial ? SERVER_ERROR : NO_OBJECT, 'a grant: ');
    for (const { title } of (await listRoutines(this)).filter(({ isPlaceholder }) => isPlaceholder)) {
      const creation = initial.get(title);
      if (creation) await this.query(creation);
      else omissions.add(`${title}, which is neither in the snapshot nor in the init scripts`);
    }
    if (this.isRoot) await this.#resetAppPassword();
    return { summary: describeTables(await this.tables()), omitted: omissions.list() };
  }

  /** Replaces one database with what a script creates. @returns what was omitted */
  async replace(
    database: string,
    options: string,
    statements: Chunks,
    isPartial: boolean,
  ): Promise<string[]> {
    const name = quoted(database);
    const omissions = new Omissions();
    if (this.isRoot) await this.query(LOAD_SETTINGS);
    await this.query(`DROP DATABASE IF EXISTS ${name}; CREATE DATABASE ${name} ${options}`);
    await this.#execute(
      prefixed(Buffer.from(`USE ${name};\n`), statements),
      omissions,
      isPartial ? SERVER_ERROR : undefined,
    );
    return omissions.list();
  }

  /** @param tolerated the errors that become omissions */
  async #execute(
    input: Chunks | string,
    omissions: Omissions,
    tolerated: RegExp | undefined,
    prefix = '',
  ): Promise<void> {
    let fatal: string | undefined;
    const onStderr = (line: string) => {
      if (tolerated?.test(line)) omissions.add(prefix + line.replace(/^.*?: /, ''));
      else if (/^ERROR \d/.test(line)) fatal ??= line;
    };
    // A binary log would double the size of the restored data.
    const unlogged = this.isRoot ? ['--init-command=SET sql_log_bin = 0'] : [];
    await run([...this.#client, ...unlogged, ...(tolerated ? ['--force'] : [])], {
      ...this.#options,
      input,
      onStderr,
    });
    if (fatal) throw new BackupError(this.#options.failure, fatal);
  }

  /** The app logs in with today's password, which may differ from that in the snapshot. */
  async #resetAppPassword(): Promise<void> {
    const [user, password] = [variable('USER'), variable('PASSWORD')];
    if (!user || !password || user === 'root') return;
    await this.query(`SET sql_mode = 'NO_BACKSLASH_ESCAPES';
      ALTER USER IF EXISTS ${quoted(user)}@'%' IDENTIFIED BY '${password.replaceAll("'", "''")}'`);
  }

  /** Returns statements that recreate the accounts. Roles come first; in MySQL, they are locked users. */
  async #accounts(): Promise<string[]> {
    const isRole = this.isMariadb ? 'is_role' : 'account_locked';
    const rows = await this.rows(['user', 'host', `CONCAT(${isRole})`], 'mysql.user ORDER BY 3 DESC, 1, 2');
    const creations: string[] = [];
    const queries = ["SET sql_mode = ''", '/*!80017 SET print_identified_with_as_hex = ON */'];
    const grants: string[] = [];
    for (const [user = '', host = '', role] of rows) {
      if (SYSTEM_USERS.test(user) || `${user}@${host}` === 'mysql@localhost') continue;
      const hasHost = !(this.isMariadb && role === 'Y');
      const account = hasHost ? `${quoted(user)}@${quoted(host)}` : quoted(user);
      if (hasHost) {
        creations.push(`DROP USER IF EXISTS ${account}`);
        queries.push(`SHOW CREATE USER ${account}`);
      } else if (user !== 'PUBLIC') creations.push(`CREATE ROLE IF NOT EXISTS ${account}`);
      grants.push(`SHOW GRANTS FOR ${account}`);
    }
    return [...creations, ...(await this.query(script([...queries, ...grants])))];
  }

  async databases(): Promise<string[]> {
    const from = `information_schema.schemata WHERE schema_name NOT IN ${SYSTEM_DATABASES} ORDER BY 1`;
    return (await this.rows(['schema_name'], from)).flat();
  }

  async tables(): Promise<(Table & { engine: string })[]> {
    const from = `information_schema.tables WHERE table_schema NOT IN ${SYSTEM_DATABASES}
      AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')`;
    const rows = await this.rows(['table_schema', 'table_name', 'engine'], from);
    const probes = rows.map(
      (row) => `SELECT EXISTS (SELECT 1 FROM ${row.slice(0, 2).map(quoted).join('.')})`,
    );
    const found = await this.query(script(probes));
    return rows.map(([database = '', name = '', engine = ''], at) => ({
      database,
      name,
      engine,
      hasRows: found[at] === '1',
    }));
  }

  async rows(columns: readonly string[], from: string): Promise<string[][]> {
    const rows = await this.query(`SELECT ${columns.map((column) => `HEX(${column})`).join()} FROM ${from}`);
    return rows.map((row) => row.split('\t').map(fromHex));
  }

  query(input: string, ...options: string[]): Promise<string[]> {
    return lines([...this.#client, ...options], { ...this.#options, input });
  }
}

/** A rejected root login does not fall back to the app's user, whose dump would silently lack other databases. */
function login(): { user: string; password: string | undefined } {
  const password = variable('ROOT_PASSWORD');
  const isKnown =
    password || imageVariable('MARIADB_ALLOW_EMPTY_ROOT_PASSWORD', 'MYSQL_ALLOW_EMPTY_PASSWORD');
  const isLocal = ['localhost', '127.0.0.1'].includes(variable('ROOT_HOST') ?? '%');
  if (isKnown && !isLocal && !variable('RANDOM_ROOT_PASSWORD')) return { user: 'root', password };
  const user = variable('USER');
  if (user) return { user, password: variable('PASSWORD') };
  throw new BackupError(
    'BAD_CONFIG',
    'the database needs MYSQL_ROOT_PASSWORD, or MYSQL_USER and MYSQL_PASSWORD',
  );
}
