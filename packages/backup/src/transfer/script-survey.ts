/** Finds out which databases an SQL script fills, and whether it is complete and intact. */

import { BackupError } from '../errors.ts';
import { rewriteLines } from '../sources/dump-lines.ts';
import { SYSTEM_DATABASES } from '../sources/mysql.ts';
import { startsRows } from '../sources/postgres-statements.ts';
import { type Saving, truncated } from './file-format.ts';
import { TextCheck } from './text-check.ts';

export const DIALECTS = { postgres: 'PostgreSQL', mysql: 'MySQL or MariaDB', sqlite: 'SQLite' };

export type Dialect = keyof typeof DIALECTS;

/** How the scripts of the usual programs begin and end. */
const FRAMES: readonly (readonly [Dialect, RegExp, RegExp])[] = [
  ['postgres', /^-- PostgreSQL database cluster dump\n/, /^-- PostgreSQL database cluster dump complete/],
  ['postgres', /^-- PostgreSQL database dump\n/, /^-- PostgreSQL database dump complete/],
  ['mysql', /^-- (MySQL|MariaDB) dump /, /^-- Dump completed/],
  ['mysql', /^\/\*!40101 SET @OLD_COLLATION_CONNECTION=/, /^\/\*!40101 SET COLLATION_CONNECTION=@OLD/],
  ['sqlite', /^PRAGMA foreign_keys=OFF;/, /^COMMIT;/],
];

/** The database to which a line in Latin-1 switches. */
export function switchedDatabase(line: string, dialect: Dialect): string | undefined {
  const pattern =
    dialect === 'mysql'
      ? /^USE (?:`(.+)`|(\w+));\n$/i
      : /^\\c(?:onnect)? (?:-reuse-previous=on "dbname='(.+)'"|"?([^"\n]+?)"?;?)\n$/;
  const [, quoted, plain] = pattern.exec(line) ?? [];
  const name = quoted?.replace(dialect === 'mysql' ? /`(`)/g : /[\\"](.)/g, '$1') ?? plain;
  return name && Buffer.from(name, 'latin1').toString();
}

export class ScriptSurvey {
  /** Those that get tables. The name is empty if the script specifies none. */
  readonly databases = new Set<string>();
  readonly warnings: string[] = [];
  readonly #dialect: Dialect;
  readonly #text: TextCheck;
  #database = '';
  #end: RegExp | undefined;
  #hasEnded = false;
  #isInRows = false;
  #last = '';

  constructor(dialect: Dialect, saving?: Saving) {
    this.#dialect = dialect;
    this.#text = new TextCheck(dialect === 'mysql', saving);
  }

  /** Passes the script on. @throws BackupError `BAD_FILE` */
  async *read(script: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    yield* rewriteLines(script, (line) => {
      this.#text.note(line, this.#isInRows);
      if (this.#isInRows) this.#isInRows = line !== '\\.\n';
      else this.#note(line);
      return line;
    });
    this.#text.finish();
    if (this.#end && !this.#hasEnded) throw truncated('it lacks the last lines of a dump');
    if (this.databases.size === 0)
      throw new BackupError('BAD_FILE', 'it creates no table, so it is no complete dump');
    if (this.#isInRows || !/;\s*(--.*)?$|\*\/$/.test(this.#last.slice(-500).trimEnd()))
      throw truncated('it stops within a statement');
    if (!this.#end)
      this.warnings.push(
        "the file has no dump's first and last lines, so missing statements would go unnoticed",
      );
  }

  #note(line: string): void {
    const frame = !this.#end && this.databases.size === 0 && FRAMES.find(([, start]) => start.test(line));
    if (frame && frame[0] !== this.#dialect)
      throw new BackupError(
        'BAD_FILE',
        `it is a dump of ${DIALECTS[frame[0]]}, not of ${DIALECTS[this.#dialect]}`,
      );
    if (frame) this.#end = frame[2];
    // A dump of the schema may be followed by one of the data.
    this.#hasEnded &&= !FRAMES.some(([, start, end]) => end === this.#end && start.test(line));
    this.#hasEnded ||= this.#end?.test(line) === true;
    this.#database = switchedDatabase(line, this.#dialect) ?? this.#database;
    const isSystem = this.#dialect === 'mysql' && SYSTEM_DATABASES.includes(`'${this.#database}'`);
    if (/^\s*CREATE (\w+ ){0,2}TABLE /i.test(line) && !isSystem) this.databases.add(this.#database);
    this.#isInRows = startsRows(line);
    if (!/^\s*(--|#|\\|$)/.test(line)) this.#last = line;
  }
}
