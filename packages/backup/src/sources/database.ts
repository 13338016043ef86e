/** What the databases have in common. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Chunks } from '../program.ts';
import type { Content } from '../repository/snapshots.ts';

export interface Survey {
  readonly content: Content;
  readonly warnings: readonly string[];
}

/** What could be counted. Keys that have expired do not count, and neither do tables without rows. */
export type Measure = Partial<Record<'row' | 'key' | 'table' | 'byte', number>>;

/** A service whose data is one stream. */
export interface Database {
  /** Waits until the server accepts connections. */
  connect(waitMs: number): Promise<void>;
  survey(): Promise<Survey>;
  dump(): Chunks;
  /** @param directory for temporary files */
  measure(dump: Chunks, directory: string): Promise<Measure>;
  /** Replaces all data of a freshly initialized server. @param isPartial continues after errors, and lists them */
  load(dump: Dump, isPartial?: boolean): Promise<Loaded>;
}

/** Each call reads it from the start. */
export type Dump = () => AsyncIterable<Buffer>;

export interface Loaded {
  readonly summary: string;
  readonly omitted: string[];
  /** The end of what a custom command has printed. */
  readonly output?: string;
}

const OMISSIONS_MAX = 200;
const OMISSION_LENGTH = 300;

/** Collects what a load has left out, within a fixed size. */
export class Omissions {
  readonly #texts: string[] = [];
  #more = 0;

  add(text: string): void {
    if (this.#texts.length < OMISSIONS_MAX) this.#texts.push(text.slice(0, OMISSION_LENGTH));
    else this.#more++;
  }

  list(): string[] {
    return this.#more > 0 ? [...this.#texts, `and ${this.#more} more`] : this.#texts;
  }
}

export interface Address {
  readonly host: string;
  readonly port?: number;
}

export interface Table {
  readonly database: string;
  readonly name: string;
  readonly hasRows: boolean;
}

/** Frameworks fill these tables when they migrate an empty database. */
const BOOKKEEPING =
  /migration|schema_(history|version)|^(django_(content_type|site)|auth_permission|ar_internal_metadata|alembic_version|goose_db_version|sequelizemeta|databasechangelog(lock)?)$/i;

/** @param main the app's database, if it is known */
export function contentOf(tables: readonly Table[], main?: string): Content {
  const filled = tables.filter(({ name, hasRows }) => hasRows && !BOOKKEEPING.test(name));
  if (filled.length === 0) return 'none';
  return !main || filled.some(({ database }) => database === main) ? 'data' : 'some';
}

export function describeTables(tables: readonly Table[]): string {
  const databases = counted(new Set(tables.map(({ database }) => database)).size, 'database');
  return `${counted(tables.length, 'table')} in ${databases}, ${tables.filter(({ hasRows }) => hasRows).length} with rows`;
}

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Reads the first variable that has a value, or its `_FILE` variant, as the official images do. */
export function imageVariable(...names: string[]): string | undefined {
  for (const name of names) {
    const file = process.env[`${name}_FILE`];
    const value = process.env[name] || (file && readFileSync(file, 'utf8').replace(/\n+$/, ''));
    if (value) return value;
  }
  return undefined;
}

/** Returns after `waitMs` at the latest, because the next command reports the reason best. */
export async function waitUntil(
  isUp: () => Promise<boolean>,
  waitMs: number,
  signal: AbortSignal,
): Promise<void> {
  const deadline = performance.now() + waitMs;
  while (!(await isUp()) && performance.now() < deadline) await sleep(500, undefined, { signal });
}

/** Queries return names in hex, because they may contain any separator. */
export function fromHex(hex: string): string {
  return Buffer.from(hex, 'hex').toString();
}
