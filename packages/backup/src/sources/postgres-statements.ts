/** Adapts the statements of pg_dumpall that do not load as they are. Rows and quoted text pass unchanged. */

import { rewriteLines } from './dump-lines.ts';

/** Precedes the server's warnings about something that was not restored. */
export const OMITTED = 'rollcall omitted: ';

export interface Adaptations {
  /** Functions that run during the load, as for a generated column, find unqualified names. */
  readonly hasSearchPath: boolean;
  readonly isPartial: boolean;
}

export const NAME = '(?:"[^"]*"|[^\\s".,();])+';
const SCHEMA = new RegExp(`^CREATE SCHEMA (${NAME});\n$`);
const TIMESCALE = new RegExp(`^CREATE EXTENSION IF NOT EXISTS timescaledb WITH SCHEMA (${NAME});\n$`);
const COPY = new RegExp(`^COPY ((${NAME})\\.${NAME}) (?:\\((.*)\\))? FROM stdin;\n$`, 's');
const EMPTY_PATH = "SELECT pg_catalog.set_config('search_path', '', false);\n";

export const startsRows = (statement: string) => /^COPY .* FROM stdin\b[^\n]*;\n$/is.test(statement);

const literal = (text: string) => `E'${text.replace(/['\\]/g, '$&$&')}'`;
export const block = (body: string) => `DO ${literal(`BEGIN ${body} END`)};\n`;
const warning = (text: string) => `RAISE WARNING '${OMITTED}% (%)', ${literal(text)}, SQLERRM;`;

export function adaptStatements(
  dump: AsyncIterable<Buffer>,
  { hasSearchPath, isPartial }: Adaptations,
): AsyncGenerator<Buffer> {
  return rewriteStatements(dump, (statement) => {
    // The database's own path comes first. The app's role may have had any of the other schemas in its path.
    if (hasSearchPath && statement === EMPTY_PATH) return 'RESET search_path;\n';
    const schema = hasSearchPath && SCHEMA.exec(statement)?.[1];
    if (schema)
      return `${statement}SELECT set_config('search_path', current_setting('search_path') || ${literal(`, ${schema}`)}, false);\n`;
    const timescale = TIMESCALE.exec(statement)?.[1];
    if (timescale) return `${statement}SELECT ${timescale}.timescaledb_pre_restore();\n`;
    // A view may read from another server, which a scratch database cannot reach.
    if (/^REFRESH MATERIALIZED VIEW .*;\n$/.test(statement)) {
      const causes = `connection_exception OR fdw_error OR object_not_in_prerequisite_state${hasSearchPath ? ' OR syntax_error_or_access_rule_violation' : ''}`;
      return block(`${statement} EXCEPTION WHEN ${causes} THEN ${warning(statement.slice(0, -2))}`);
    }
    return isPartial ? tableFor(statement) + statement : statement;
  });
}

/**
 * If a COPY cannot start, psql executes its rows as SQL. So a missing table is created with text columns, which also
 * saves the rows. If that fails too, the session is closed, and the load with it.
 */
function tableFor(statement: string): string {
  const [, table, schema, list = ''] = COPY.exec(statement) ?? [];
  if (!table) return '';
  const columns = (list.match(new RegExp(NAME, 'g')) ?? []).map(
    (column) => `ALTER TABLE ${table} ADD IF NOT EXISTS ${column} text;`,
  );
  return block(`BEGIN PERFORM ${list} FROM ${table} LIMIT 0; EXCEPTION WHEN OTHERS THEN
      CREATE SCHEMA IF NOT EXISTS ${schema}; CREATE TABLE IF NOT EXISTS ${table} (); ${columns.join(' ')}
      ${warning(`the definition of ${table}, whose rows are loaded as text`)} END;
    EXCEPTION WHEN OTHERS THEN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(60);`);
}

/** Passes each line of SQL to `rewrite`, together with the lines over which its quoted text continues. An omitted COPY takes its rows along. */
export async function* rewriteStatements(
  dump: AsyncIterable<Buffer>,
  rewrite: (statement: string) => string,
): AsyncGenerator<Buffer> {
  let begun = '';
  let quote: string | undefined;
  let isInRows = false;
  let isOmitted = false;
  yield* rewriteLines(
    dump,
    (line) => {
      if (isInRows) {
        isInRows = line !== '\\.\n';
        return isOmitted ? '' : line;
      }
      if (quote === undefined && line.startsWith('\\')) return rewrite(line);
      quote = openQuoteAfter(line, quote);
      begun += line;
      if (quote !== undefined) return '';
      const statement = begun;
      begun = '';
      isInRows = startsRows(statement);
      const rewritten = rewrite(statement);
      isOmitted = rewritten === '';
      return rewritten;
    },
    () => isInRows && isOmitted,
  );
  yield Buffer.from(begun, 'latin1');
}

/** pg_dump doubles a quote within a string, which reads like two strings. It quotes any name with a dollar sign. */
function openQuoteAfter(line: string, before: string | undefined): string | undefined {
  const opening = /\bE'|['"]|\$(?:[A-Za-z_]\w*)?\$|--|\/\*/g;
  for (let quote = before; quote !== '--'; ) {
    if (quote !== undefined) {
      const end = endOfQuote(line, quote, opening.lastIndex);
      if (end === undefined) return quote;
      opening.lastIndex = end;
    }
    quote = opening.exec(line)?.[0] ?? '--';
  }
  return undefined;
}

/** Only other programs write block comments, and strings with escapes. */
function endOfQuote(line: string, quote: string, from: number): number | undefined {
  if (quote === "E'") {
    for (const { 0: found, index } of line.slice(from).matchAll(/\\.|''?/g))
      if (found === "'") return from + index + 1;
    return undefined;
  }
  const end = line.indexOf(quote === '/*' ? '*/' : quote, from);
  return end < 0 ? undefined : end + quote.length;
}
