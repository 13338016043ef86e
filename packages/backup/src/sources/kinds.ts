import type { DataConfig, Source } from '../config.ts';
import type { ProgramOptions } from '../program.ts';
import { Custom } from './custom.ts';
import type { Database } from './database.ts';
import { Mysql } from './mysql.ts';
import { Postgres } from './postgres.ts';

/** Returns undefined for a source that consists of files. */
export function databaseOf(source: Source, options: ProgramOptions): Database | undefined {
  if (source.kind === 'postgres') return new Postgres(source, options);
  if (source.kind === 'mysql') return new Mysql(source, options);
  return source.kind === 'custom' ? new Custom(source, options) : undefined;
}

export function dumpName({ service, source }: DataConfig): string {
  return `${service}.${source.kind === 'custom' ? 'dump' : 'sql'}`;
}

export function isSql(database: Database | undefined): database is Postgres | Mysql {
  return database instanceof Postgres || database instanceof Mysql;
}
