/** All databases and roles of a PostgreSQL server, as the SQL script of pg_dumpall. */

import { type Chunks, lines, type ProgramOptions, run, stream } from '../program.ts';
import {
  type Address,
  contentOf,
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
import { postgresRows } from './dump-rows.ts';
import { withExistingRoles, withForcedDrop } from './postgres-script.ts';
import { type Adaptations, adaptStatements, OMITTED } from './postgres-statements.ts';

export const PSQL = ['psql', '--no-psqlrc', '--no-password', '--quiet', '-At', '--set=ON_ERROR_STOP=1'];
const hex = (name: string) => `encode(convert_to(${name}, 'UTF8'), 'hex')`;

export const identifier = (name: string) => `"${name.replaceAll('"', '""')}"`;

/** Tables of extensions do not count, because PostGIS fills one by itself. A table may be dropped meanwhile. */
const TABLES = `
  SET statement_timeout = 0; SET lock_timeout = 0;
  \\unset ON_ERROR_STOP
  SELECT format('SELECT %L, EXISTS (SELECT FROM %s)', ${hex('relname')}, oid::regclass) FROM pg_class c
  WHERE relkind = 'r' AND relpersistence <> 't' AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
  \\gexec`;

/** Drops what init scripts have created. The dump itself recreates the other databases. */
const dropDatabases = (options: string) => `
  SELECT format('ALTER DATABASE %I IS_TEMPLATE false', datname), format('DROP DATABASE %I ${options}', datname)
  FROM pg_database WHERE datname NOT IN ('postgres', 'template0', 'template1') \\gexec`;

/** An earlier attempt may have created subscriptions, which prevent the removal of their database. */
const DROP_SUBSCRIPTIONS = `
  SELECT format('ALTER SUBSCRIPTION %1$I SET (slot_name = NONE); DROP SUBSCRIPTION %1$I', subname) FROM pg_subscription
  WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database()) \\gexec`;

const FINISH_TIMESCALE = `
  SELECT format('SELECT %s.timescaledb_post_restore()', extnamespace::regnamespace) FROM pg_extension
  WHERE extname = 'timescaledb' \\gexec`;

/** The SQLSTATEs of an undefined function, table and object. */
const UNDEFINED_NAME = /: +(42883|42P01|42704): /;

export class Postgres implements Database {
  readonly options: ProgramOptions;
  readonly user = imageVariable('POSTGRES_USER') ?? 'postgres';
  /** The database that the image creates. */
  readonly main = imageVariable('POSTGRES_DB') ?? this.user;
  readonly measure = postgresRows;

  constructor({ host, port }: Address, options: ProgramOptions) {
    const env = {
      ...process.env,
      PGHOST: host,
      PGHOSTADDR: undefined,
      ...(port && { PGPORT: String(port) }),
      PGUSER: this.user,
      PGPASSWORD: imageVariable('POSTGRES_PASSWORD', 'PGPASSWORD'),
      PGDATABASE: 'postgres',
      PGCONNECT_TIMEOUT: '20',
    };
    this.options = { ...options, env };
  }

  async connect(waitMs: number): Promise<void> {
    const isUp = () =>
      run(['pg_isready'], this.options).then(
        () => true,
        () => false,
      );
    await waitUntil(isUp, waitMs, this.options.signal);
  }

  async survey(): Promise<Survey> {
    return {
      content: contentOf(await this.tables(), this.main),
      warnings: [],
    };
  }

  /** Without `--clean`, the dump lacks the settings of the database `postgres`. */
  dump(except: readonly string[] = []): Chunks {
    return stream(
      [
        'pg_dumpall',
        '--no-password',
        '--clean',
        '--if-exists',
        '--no-tablespaces',
        ...except.map((name) => `--exclude-database=${identifier(name)}`),
      ],
      this.options,
    );
  }

  /** A search path may resolve a name differently than the dump intends, so it is only used if the dump needs it. */
  async load(dump: Dump, isPartial = false): Promise<Loaded> {
    let omitted = await this.#attempt(dump, { hasSearchPath: isPartial, isPartial });
    if (!omitted) {
      for (const database of await this.databases()) await this.query(DROP_SUBSCRIPTIONS, database);
      omitted = (await this.#attempt(dump, { hasSearchPath: true, isPartial })) ?? [];
    }
    for (const database of ['template1', ...(await this.databases())]) await this.finish(database, isPartial);
    return { summary: describeTables(await this.tables()), omitted };
  }

  /** A dump has no statistics, without which the app's first queries would be slow. */
  async finish(database: string, isPartial: boolean): Promise<void> {
    await this.query(
      `\\set ON_ERROR_STOP ${!isPartial}\nSET statement_timeout = 0; ${FINISH_TIMESCALE}\n\\unset ON_ERROR_STOP\nANALYZE`,
      database,
    );
  }

  /** Whether `DROP DATABASE` can close the connections to it. */
  async canForce(): Promise<boolean> {
    return Number(await this.query('SHOW server_version_num')) >= 130_000;
  }

  async #attempt(dump: Dump, adaptations: Adaptations): Promise<string[] | undefined> {
    const canForce = await this.canForce();
    await this.query(dropDatabases(canForce ? '(FORCE)' : ''));
    const roles = await this.query(
      'SELECT quote_ident(rolname) FROM pg_roles ORDER BY rolname <> session_user',
    );
    return await this.execute(
      withExistingRoles(canForce ? withForcedDrop(dump()) : dump(), roles),
      adaptations,
    );
  }

  /** @returns what was omitted; undefined if the script may need a search path */
  async execute(
    script: AsyncIterable<Buffer>,
    adaptations: Adaptations,
    database = 'postgres',
  ): Promise<string[] | undefined> {
    const { hasSearchPath, isPartial } = adaptations;
    const omissions = new Omissions();
    let lacksName = false;
    const onStderr = (line: string) => {
      lacksName ||= UNDEFINED_NAME.test(line);
      // Severities may be translated. The classes 00 and 01 are notices and warnings.
      const text =
        line.split(OMITTED)[1] ?? (isPartial && /^\S+ ?: +(?!0[01])[\dA-Z]{5}: (.*)/.exec(line)?.[1]);
      if (text) omissions.add(text);
      else if (isPartial && /^\S+ ?: +COPY /.test(line))
        omissions.add(`the rows of ${/COPY ([^,]+)/.exec(line)?.[1]}`);
    };
    try {
      await run([...PSQL, '--set=VERBOSITY=verbose', `--set=ON_ERROR_STOP=${!isPartial}`], {
        ...this.options,
        env: { ...this.options.env, PGDATABASE: database },
        input: adaptStatements(script, adaptations),
        onStderr,
      });
      return omissions.list();
    } catch (error) {
      if (lacksName && !hasSearchPath) return undefined;
      throw error;
    }
  }

  /** A connection limit of -2 marks a database whose removal was interrupted. */
  async databases(): Promise<string[]> {
    const sql = `SELECT ${hex('datname')} FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND datname <> 'template1'`;
    return (await this.query(sql)).map(fromHex);
  }

  async tables(): Promise<Table[]> {
    const tables: Table[] = [];
    for (const database of await this.databases()) {
      for (const row of await this.query(TABLES, database))
        tables.push({ database, name: fromHex(row.slice(0, -2)), hasRows: row.endsWith('|t') });
    }
    return tables;
  }

  query(input: string, database = 'postgres'): Promise<string[]> {
    return lines(PSQL, { ...this.options, input, env: { ...this.options.env, PGDATABASE: database } });
  }
}
