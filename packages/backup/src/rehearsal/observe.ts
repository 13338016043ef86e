/** Reports what happens to a scratch database until stdin closes. */

import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DataConfig } from '../config.ts';
import { stream } from '../program.ts';
import { READY_NOTICE, type Result } from '../results.ts';
import { databaseOf } from '../sources/kinds.ts';
import { Mysql } from '../sources/mysql.ts';
import { Postgres, PSQL } from '../sources/postgres.ts';
import { mysqlShapes, postgresShapes, type Shape, sqliteShapes } from './shapes.ts';

type Changes = Result<'observe'>;

const CONNECT_WAIT_MS = 60_000;
const SAMPLE_MS = 50;

/** The modes that block writes: https://www.postgresql.org/docs/current/explicit-locking.html */
const LOCKS = `
  SELECT json_build_array(extract(epoch FROM clock_timestamp()), ARRAY(
    SELECT concat_ws(' ', database || '.' || relation, mode, virtualtransaction) FROM pg_locks WHERE locktype = 'relation'
    AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')));\n`;

export async function observe(config: DataConfig, signal: AbortSignal): Promise<Changes> {
  const options = { signal, failure: 'FAILED' } as const;
  const source = { ...config.source, host: '127.0.0.1' };
  const server = databaseOf(source, options);
  await server?.connect(CONNECT_WAIT_MS);
  const read = () => {
    if (server instanceof Postgres) return postgresShapes(server);
    return server instanceof Mysql ? mysqlShapes(server) : sqliteShapes(options);
  };
  const before = await read();
  console.error(READY_NOTICE);
  const [lock] = await Promise.all([
    server instanceof Postgres ? longestLock(server, before) : undefined,
    once(process.stdin.resume(), 'end', { signal }),
  ]);
  return { ...compareShapes(before, await read()), lock };
}

function compareShapes(before: readonly Shape[], after: readonly Shape[]): Changes {
  const keyOf = ({ database, name }: Shape) => JSON.stringify([database, name]);
  const remaining = new Map(after.map((each) => [keyOf(each), each]));
  const hasSeveral = new Set(before.map(({ database }) => database)).size > 1;
  const changes: Changes = { tables: before.length, droppedTables: [], droppedColumns: [], lostRows: [] };
  for (const old of before) {
    const table = hasSeveral ? `${old.database}: ${old.name}` : old.name;
    const { columns, rows = old.rows } = remaining.get(keyOf(old)) ?? {};
    if (!columns) changes.droppedTables.push(table);
    else
      changes.droppedColumns.push(
        ...old.columns.filter((name) => !columns.includes(name)).map((name) => `${table}.${name}`),
      );
    if (rows < old.rows) changes.lostRows.push({ table, before: old.rows, after: rows });
  }
  return changes;
}

/** A lock on a new table blocks nobody. One that is only requested already blocks those who come later. */
async function longestLock(server: Postgres, tables: readonly Shape[]): Promise<Changes['lock']> {
  async function* samples() {
    for (; !process.stdin.readableEnded && !server.options.signal.aborted; await sleep(SAMPLE_MS))
      yield LOCKS;
  }
  const names = new Map(tables.map(({ id, name }) => [id, name]));
  let held = new Map<string, number>();
  let longest: Changes['lock'];
  for await (const line of createInterface(
    Readable.from(stream(PSQL, { ...server.options, input: samples() })),
  )) {
    const [now, locks]: [number, string[]] = JSON.parse(line);
    held = new Map(locks.sort().map((lock) => [lock, held.get(lock) ?? now]));
    for (const [lock, since] of held) {
      const [id, mode] = lock.split(' ');
      const [table, seconds] = [names.get(id), Math.round((now - since) * 10) / 10];
      if (table && seconds > (longest?.seconds ?? 0))
        longest = { table, seconds, blocksReads: mode === 'AccessExclusiveLock' };
    }
  }
  return longest;
}
