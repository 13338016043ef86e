/** Reads the columns and row counts of all tables. */

import { pathToFileURL } from 'node:url';
import { FILES_DIRECTORY } from '../config.ts';
import { lines, type ProgramOptions } from '../program.ts';
import { type Mysql, SYSTEM_DATABASES } from '../sources/mysql.ts';
import { quoted } from '../sources/mysql-script.ts';
import { identifier, type Postgres } from '../sources/postgres.ts';
import { DAMAGED, findDatabases, query, SQLITE } from '../sources/sqlite-files.ts';

export interface Shape {
  readonly database: string;
  readonly name: string;
  readonly columns: readonly string[];
  readonly rows: number;
  /** PostgreSQL only: the OIDs of its database and itself, with a dot between them. */
  readonly id?: string;
}

/** A partition counts as part of its table. */
const POSTGRES_SHAPES = `
  SET statement_timeout = 0; SET lock_timeout = 0; SET search_path = public; SET client_encoding = UTF8;
  SELECT format('SELECT jsonb_build_object(''rows'', count(*)) || %L FROM %s', json_build_object(
    'database', datname, 'name', c.oid::regclass::text, 'id', d.oid || '.' || c.oid,
    'columns', ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)
  ), c.oid::regclass)
  FROM pg_class c, pg_database d WHERE datname = current_database() AND relkind IN ('r', 'p') AND NOT relispartition
  AND relpersistence <> 't' AND relnamespace::regnamespace::text !~ '^(pg_|_timescaledb|information_schema$)'
  \\gexec`;

export async function postgresShapes(server: Postgres): Promise<Shape[]> {
  const rows: string[][] = [];
  for (const database of await server.databases()) rows.push(await server.query(POSTGRES_SHAPES, database));
  return rows.flat().map((row) => JSON.parse(row));
}

export async function mysqlShapes(server: Mysql): Promise<Shape[]> {
  const qualified = (...names: string[]) => names.map(quoted).join('.');
  const tables = await server.tables();
  const columns = new Map(
    tables.map(({ database, name }): [string, string[]] => [qualified(database, name), []]),
  );
  const from = `information_schema.columns WHERE table_schema NOT IN ${SYSTEM_DATABASES}`;
  for (const [database = '', table = '', column = ''] of await server.rows(
    ['table_schema', 'table_name', 'column_name'],
    from,
  ))
    columns.get(qualified(database, table))?.push(column);
  const counts = await server.query(
    [...columns.keys()].map((name) => `SELECT count(*) FROM ${name};\n`).join(''),
  );
  return tables.map(({ database, name }, at) => ({
    database,
    name,
    columns: columns.get(qualified(database, name)) ?? [],
    rows: Number(counts[at]),
  }));
}

const SQLITE_COLUMNS = `
  SELECT json_object('name', list.name, 'columns', json((SELECT json_group_array(name) FROM pragma_table_xinfo(list.name))))
  FROM pragma_table_list AS list WHERE type = 'table' AND name NOT GLOB 'sqlite_*';`;

export async function sqliteShapes(options: ProgramOptions): Promise<Shape[]> {
  const shapes: Shape[] = [];
  for (const database of await findDatabases(FILES_DIRECTORY)) {
    const path = FILES_DIRECTORY + database;
    const ask = (sql: string) =>
      lines([...SQLITE, `${pathToFileURL(path)}?mode=rw`], {
        ...options,
        input: `.timeout 5000\n${sql}`,
      }).catch((error: Error) => {
        // An app may keep its database to itself, and a user may have uploaded a damaged one.
        if (error.message.includes('locked')) return query(path, sql, options);
        return DAMAGED.test(error.message) ? [] : Promise.reject(error);
      });
    const tables: Pick<Shape, 'name' | 'columns'>[] = (await ask(SQLITE_COLUMNS)).map((row) =>
      JSON.parse(row),
    );
    // An index may need one of the app's collations.
    const counts = await ask(
      tables.map(({ name }) => `SELECT count(*) FROM ${identifier(name)} NOT INDEXED;\n`).join(''),
    );
    shapes.push(...tables.map((table, at) => ({ ...table, database, rows: Number(counts[at]) })));
  }
  return shapes;
}
