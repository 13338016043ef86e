/** The databases and accounts of a MySQL or MariaDB server, as one SQL script. */
import { BackupError } from '../errors.ts';
import { type Chunks, isInstalled, lines, type ProgramOptions, run, stream } from '../program.ts';
import {
  type Address,
  contentOf,
  counted,
  type Database,
  describeTables,
  fromHex,
  imageVariable,
  type Survey,
  type Table,
  waitUntil,
} from './database.ts';

/** These belong to one installation: their layout changes between versions, and the image sets their passwords. */
const SYSTEM_DATABASES = `('mysql', 'sys', 'information_schema', 'performance_schema', '#mysql50#lost+found')`;
const SYSTEM_USERS = /^(|root|healthcheck|debian-sys-maint|mariadb\.sys|mysql\..+)$/;
const NOT_CONNECTED = /ERROR 20(02|03|05|13)/;

/** These last until the scratch server stops. Events would change the data during the load. */
const LOAD_SETTINGS = `
  SET GLOBAL max_allowed_packet = 1073741824, GLOBAL log_bin_trust_function_creators = 1;
  SET @statement = IF(@@event_scheduler = 'ON', 'SET GLOBAL event_scheduler = OFF', 'DO 0');
  PREPARE statement FROM @statement; EXECUTE statement`;

const variable = (name: string) => imageVariable(`MARIADB_${name}`, `MYSQL_${name}`);
const quoted = (name: string) => `\`${name.replaceAll('`', '``')}\``;
const script = (statements: readonly string[]) => statements.map((each) => `${each};\n`).join('');

export class Mysql implements Database {
  readonly #options: ProgramOptions;
  readonly #client: string[];
  readonly #dumper: string[];
  readonly #isRoot: boolean;
  #isMariadb = false;

  constructor({ host, port }: Address, options: ProgramOptions) {
    const { user, password } = login();
    const args = [`--host=${host}`, ...(port ? [`--port=${port}`] : []), `--user=${user}`];
    args.push('--protocol=tcp', '--default-character-set=utf8mb4', '--max-allowed-packet=1G');
    const [client, dumper] = isInstalled('mariadb-dump')
      ? ['mariadb', 'mariadb-dump']
      : ['mysql', 'mysqldump'];
    this.#client = [client, ...args, '--connect-timeout=20', '--batch', '--raw', '--skip-column-names'];
    this.#client.push('--binary-mode', '--comments');
    this.#dumper = [dumper, ...args, '--single-transaction', '--routines', '--events', '--no-tablespaces'];
    this.#isRoot = user === 'root';
    this.#options = { ...options, env: { ...process.env, MYSQL_PWD: password } };
  }

  async connect(waitMs: number): Promise<void> {
    const isUp = () =>
      this.#query('DO 0').then(
        () => true,
        ({ message }) => !NOT_CONNECTED.test(message),
      );
    await waitUntil(isUp, waitMs, this.#options.signal);
    this.#isMariadb = /mariadb/i.test((await this.#query('SELECT VERSION()')).join());
  }

  async survey(): Promise<Survey> {
    const tables = await this.#tables();
    const { length } = tables.filter(({ engine }) => /^(MyISAM|Aria)$/.test(engine));
    const warning = `The dump is consistent under writes only for InnoDB, and not for ${counted(length, 'MyISAM or Aria table')}.`;
    return { content: contentOf(tables, variable('DATABASE')), warnings: length > 0 ? [warning] : [] };
  }

  /** A view needs the privileges of its definer, but a privilege on a table needs that table. */
  async *dump(): Chunks {
    const accounts = this.#isRoot ? await this.#accounts() : [];
    const isOnObject = (statement: string) => /^GRANT .+ ON .+\.`.+` TO /.test(statement);
    yield script(['SET NAMES utf8mb4', ...accounts.filter((each) => !isOnObject(each))]);
    const databases = await this.#databases();
    const dialect = this.#isMariadb ? '--loose-dump-history' : '--loose-set-gtid-purged=OFF';
    if (databases.length > 0)
      yield* stream([...this.#dumper, dialect, '--databases', '--', ...databases], this.#options);
    yield script(accounts.filter(isOnObject));
  }

  async load(dump: AsyncIterable<Buffer>): Promise<string> {
    if (this.#isRoot) await this.#query(LOAD_SETTINGS);
    await this.#query(script((await this.#databases()).map((name) => `DROP DATABASE ${quoted(name)}`)));
    // A binary log would double the size of the restored data.
    const unlogged = this.#isRoot ? ['--init-command=SET sql_log_bin = 0'] : [];
    await run([...this.#client, ...unlogged], { ...this.#options, input: dump });
    if (this.#isRoot) await this.#resetAppPassword();
    return describeTables(await this.#tables());
  }

  /** The app logs in with today's password, which may differ from that in the snapshot. */
  async #resetAppPassword(): Promise<void> {
    const [user, password] = [variable('USER'), variable('PASSWORD')];
    if (!user || !password || user === 'root') return;
    await this.#query(`SET sql_mode = 'NO_BACKSLASH_ESCAPES';
      ALTER USER IF EXISTS ${quoted(user)}@'%' IDENTIFIED BY '${password.replaceAll("'", "''")}'`);
  }

  /** Returns statements that recreate the accounts. Roles come first; in MySQL, they are locked users. */
  async #accounts(): Promise<string[]> {
    const isRole = this.#isMariadb ? 'is_role' : 'account_locked';
    const rows = await this.#rows(['user', 'host', `CONCAT(${isRole})`], 'mysql.user ORDER BY 3 DESC, 1, 2');
    const creations: string[] = [];
    const queries = ["SET sql_mode = ''", '/*!80017 SET print_identified_with_as_hex = ON */'];
    const grants: string[] = [];
    for (const [user = '', host = '', role] of rows) {
      if (SYSTEM_USERS.test(user) || `${user}@${host}` === 'mysql@localhost') continue;
      const hasHost = !(this.#isMariadb && role === 'Y');
      const account = hasHost ? `${quoted(user)}@${quoted(host)}` : quoted(user);
      if (hasHost) {
        creations.push(`DROP USER IF EXISTS ${account}`);
        queries.push(`SHOW CREATE USER ${account}`);
      } else if (user !== 'PUBLIC') creations.push(`CREATE ROLE IF NOT EXISTS ${account}`);
      grants.push(`SHOW GRANTS FOR ${account}`);
    }
    return [...creations, ...(await this.#query(script([...queries, ...grants])))];
  }

  async #databases(): Promise<string[]> {
    const from = `information_schema.schemata WHERE schema_name NOT IN ${SYSTEM_DATABASES} ORDER BY 1`;
    return (await this.#rows(['schema_name'], from)).flat();
  }

  async #tables(): Promise<(Table & { engine: string })[]> {
    const from = `information_schema.tables WHERE table_schema NOT IN ${SYSTEM_DATABASES}
      AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')`;
    const rows = await this.#rows(['table_schema', 'table_name', 'engine'], from);
    const probes = rows.map(
      (row) => `SELECT EXISTS (SELECT 1 FROM ${row.slice(0, 2).map(quoted).join('.')})`,
    );
    const found = await this.#query(script(probes));
    return rows.map(([database = '', name = '', engine = ''], at) => ({
      database,
      name,
      engine,
      hasRows: found[at] === '1',
    }));
  }

  async #rows(columns: readonly string[], from: string): Promise<string[][]> {
    const rows = await this.#query(`SELECT ${columns.map((column) => `HEX(${column})`).join()} FROM ${from}`);
    return rows.map((row) => row.split('\t').map(fromHex));
  }

  #query(input: string): Promise<string[]> {
    return lines(this.#client, { ...this.#options, input });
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
