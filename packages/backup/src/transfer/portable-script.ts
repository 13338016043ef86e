/** Reduces a script from another server to one database, without that server's names, accounts and settings. */

import { rewriteLines } from '../sources/dump-lines.ts';
import { identifier } from '../sources/postgres.ts';
import { block, NAME, rewriteStatements } from '../sources/postgres-statements.ts';
import { switchedDatabase } from './script-survey.ts';

/** The names of a database in the script and on the server. */
export interface Renaming {
  readonly from: string;
  readonly to: string;
}

const anyOf = (...patterns: RegExp[]) => new RegExp(patterns.map(({ source }) => source).join('|'));

const FOREIGN_POSTGRES = anyOf(
  /^\\(c|connect|restrict|unrestrict|encoding) /,
  /^(GRANT|REVOKE|ALTER DEFAULT PRIVILEGES|ALTER .* OWNER TO|COMMENT ON (DATABASE|EXTENSION)) [\s\S]*;\n$/,
  /^(CREATE|ALTER|DROP) (DATABASE|ROLE|SUBSCRIPTION) .*;\n$/,
  /^(RE)?SET (SESSION AUTHORIZATION|default_tablespace|transaction_timeout).*;\n$/,
  // pg_dumpall prepares each database while it is connected to the previous one.
  /^UPDATE pg_catalog\.pg_database .*;\n$/,
);
const DATABASE_SETTING = new RegExp(`^ALTER DATABASE ${NAME} (SET (?:"?search_path"?|"TimeZone") .*;\n)$`);
const POLICY_ROLES = new RegExp(
  `^CREATE POLICY ${NAME} ON \\S+(?: (?:AS|FOR) \\w+)* TO (${NAME}(?:, ${NAME})*)`,
);
const EXTENSION_SCHEMA = new RegExp(`^CREATE EXTENSION .* WITH SCHEMA (?!pg_)(${NAME});\n$`);

export function portablePostgres(
  script: AsyncIterable<Buffer>,
  { from, to }: Renaming,
): AsyncGenerator<Buffer> {
  let database = '';
  let isEmpty = true;
  return rewriteStatements(script, (statement) => {
    database = switchedDatabase(statement, 'postgres') ?? database;
    if (database !== from) return '';
    const setting = DATABASE_SETTING.exec(statement)?.[1];
    if (setting) return `ALTER DATABASE ${Buffer.from(identifier(to)).toString('latin1')} ${setting}`;
    if (FOREIGN_POSTGRES.test(statement)) return '';
    isEmpty &&= !/^\s*CREATE /i.test(statement);
    // These are from `pg_dump --clean`.
    if (isEmpty && /^(DROP|ALTER) .*;\n$/.test(statement)) return '';
    // A provider may have created the schema, as Heroku does.
    const schema = EXTENSION_SCHEMA.exec(statement)?.[1];
    if (schema) return `CREATE SCHEMA IF NOT EXISTS ${schema};\n${statement}`;
    const roles =
      POLICY_ROLES.exec(statement)?.[1]
        ?.split(', ')
        .filter((role) => !/^public$/i.test(role)) ?? [];
    const creations = roles.map((role) =>
      block(`CREATE ROLE ${role}; EXCEPTION WHEN duplicate_object OR reserved_name THEN NULL;`),
    );
    return /^CREATE SCHEMA "?public"?;\n$/.test(statement) ? '' : creations.join('') + statement;
  });
}

const FOREIGN_MYSQL = anyOf(
  /^\/\*M?!999999/,
  /^(\/\*!\d+ )?(CREATE|DROP|ALTER) (DATABASE|SCHEMA|USER|ROLE) .*;\n$/,
  /^(GRANT|REVOKE|SET DEFAULT ROLE|CHANGE (MASTER|REPLICATION)|SET .{0,40}(SQL_LOG_BIN|gtid_slave_pos)).*;\n$/,
);
const DEFINER = /^((?:CREATE |\/\*!\d+ )[^'\n]{0,80}?)DEFINER=`[^`]*`(?:@`[^`]*`)?/;

export async function* portableMysql(
  script: AsyncIterable<Buffer>,
  { from }: Renaming,
): AsyncGenerator<Buffer> {
  let database = '';
  let isInGtids = false;
  // The first lines have the session's settings.
  const isOmitting = () => database !== from && database !== '';
  const rewrite = (line: string) => {
    const switched = switchedDatabase(line, 'mysql');
    database = switched ?? database;
    const hasGtids = isInGtids || line.startsWith('SET @@GLOBAL.GTID_PURGED');
    isInGtids = hasGtids && !line.endsWith(';\n');
    if (switched || hasGtids || isOmitting() || FOREIGN_MYSQL.test(line)) return '';
    // MySQL 8 rejects this mode.
    return line.replace(DEFINER, '$1').replace(/^(\/\*!\d+ SET sql_mode .*)NO_AUTO_CREATE_USER,?/, '$1');
  };
  yield* rewriteLines(script, rewrite, isOmitting);
  // The script's own may follow another database.
  yield Buffer.from('\nCOMMIT;\n');
}
