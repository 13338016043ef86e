/**
 * Imports a user's dump. A restore replaces the whole server, so the live server's accounts and other databases are
 * dumped first, and loaded along with it.
 */

import { createReadStream, createWriteStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { readIfPresent } from '@rollcall/templating/files';
import { BackupError } from '../errors.ts';
import { prefixed, stream } from '../program.ts';
import type { Result } from '../results.ts';
import { counted, type Dump, type Loaded } from '../sources/database.ts';
import type { Mysql } from '../sources/mysql.ts';
import { identifier, Postgres } from '../sources/postgres.ts';
import { decodeFile, FORMATS } from './file-format.ts';
import { portableMysql, portablePostgres, type Renaming } from './portable-script.ts';
import { ScriptSurvey } from './script-survey.ts';

const FILES = { plan: 'import.json', dump: 'import.dump', rest: 'import-rest.sql' };

/** Its owner is the role that owns most of the app's tables. `FROM CURRENT` avoids the quoting rules of each setting. */
const PROPERTIES = `SET client_encoding = UTF8; SELECT json_build_object(
  'owner', pg_get_userbyid(coalesce((
    SELECT mode() WITHIN GROUP (ORDER BY relowner) FROM pg_class c
    WHERE relkind = 'r' AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)'
    AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND deptype = 'e')), datdba)),
  'options', format('ENCODING %s LC_COLLATE %L LC_CTYPE %L', encoding, datcollate, datctype),
  'settings', ARRAY(
    SELECT format('SELECT set_config(%1$L, %2$L, false); ALTER ROLE %3$s IN DATABASE %4$I SET %1$I FROM CURRENT',
      split_part(entry, '=', 1), substr(entry, strpos(entry, '=') + 1), coalesce(nullif(setrole, 0)::regrole::text, 'ALL'), datname)
    FROM pg_db_role_setting, unnest(setconfig) entry WHERE setdatabase = d.oid AND entry !~ '^(role|default_transaction_read_only)='))
  FROM pg_database d WHERE datname = current_database()`;

export interface Upload {
  readonly input: AsyncIterable<Buffer>;
  /** Where it is staged. */
  readonly directory: string;
  /** A database's name, or a path in the service. */
  readonly into: string | undefined;
  readonly signal: AbortSignal;
}

/** What the successor of a live database keeps. */
interface Properties {
  readonly owner?: string;
  /** For `CREATE DATABASE`. */
  readonly options?: string;
  /** Statements. */
  readonly settings?: readonly string[];
}

type ImportedDatabase = Renaming & Properties;

interface ImportPlan {
  readonly isArchive: boolean;
  readonly hasRest: boolean;
  readonly databases: readonly ImportedDatabase[];
}

/** @param isDown the live server is not running */
export async function receiveDump(
  live: Postgres | Mysql,
  { input, directory, into, signal }: Upload,
  isDown: boolean,
): Promise<Result<'receive'>> {
  const { format, content, saving } = await decodeFile(input);
  const isArchive = format === 'archive' && live instanceof Postgres;
  if (format !== 'sql' && !isArchive)
    throw new BackupError('BAD_FILE', `it is ${FORMATS[format]}, which this database cannot load`);
  if (!isDown) await live.connect(0);
  const existing = isDown ? [] : await live.databases();
  const used = [...new Set((isDown ? [] : await live.tables()).map(({ database }) => database))];
  const survey = new ScriptSurvey(live instanceof Postgres ? 'postgres' : 'mysql', saving);
  await pipeline(isArchive ? content : survey.read(content), createWriteStream(join(directory, FILES.dump)), {
    signal,
  });
  const databases: ImportedDatabase[] = [];
  for (const { from, to } of renamings(isArchive ? [''] : [...survey.databases], used, live.main, into)) {
    databases.push({ from, to, ...(existing.includes(to) && (await propertiesOf(live, to))) });
  }
  const replaced = databases.map(({ to }) => to);
  if (!isDown) await pipeline(live.dump(replaced), createWriteStream(join(directory, FILES.rest)));
  const plan: ImportPlan = { isArchive, hasRest: !isDown, databases };
  await writeFile(join(directory, FILES.plan), JSON.stringify(plan));
  const others = used.filter((name) => !replaced.includes(name)).join(', ');
  const warnings = others
    ? [`its other databases (${others}) stay, but without what is written to them during the restore`]
    : [];
  if (!(live instanceof Postgres || live.isRoot))
    warnings.push(
      "without root's password, only what the app's user can read and what the init scripts create will stay",
    );
  return { summary: FORMATS[format], paths: [], warnings: [...survey.warnings, ...warnings] };
}

async function propertiesOf(live: Postgres | Mysql, database: string): Promise<Properties> {
  if (live instanceof Postgres) return JSON.parse(String(await live.query(PROPERTIES, database)));
  return { options: `COLLATE ${await live.query('SELECT @@collation_database', `--database=${database}`)}` };
}

/**
 * A single database becomes the app's, whatever its name was. Several keep their names.
 *
 * @param used the server's databases that have tables
 */
export function renamings(
  dumped: readonly string[],
  used: readonly string[],
  main: string | undefined,
  into: string | undefined,
): Renaming[] {
  const [from = ''] = dumped;
  if (dumped.length > 1) {
    const [chosen = '', to = chosen] = into?.split('=') ?? [];
    if (chosen && dumped.includes(chosen)) return [{ from: chosen, to }];
    const isKnown = dumped.some((name) => name === main || used.includes(name));
    if (!into && isKnown && !dumped.includes('')) return dumped.map((name) => ({ from: name, to: name }));
    throw new BackupError(
      'BAD_FILE',
      `it has several databases: ${dumped.filter(Boolean).join(', ')}. Choose one with --into NAME, or rename it with --into NAME=TARGET`,
    );
  }
  const known = [from, main].find((name) => name && used.includes(name));
  const to = into ?? known ?? (used.length > 1 ? undefined : (used[0] ?? main ?? from));
  if (to) return [{ from, to }];
  throw new BackupError(
    'BAD_FILE',
    `name the database to replace with --into. The server has ${used.join(', ') || 'none'}`,
  );
}

/** @returns undefined if the directory has no upload */
export async function loadUpload(
  scratch: Postgres | Mysql,
  directory: string,
  isPartial: boolean,
): Promise<Loaded | undefined> {
  const text = await readIfPresent(join(directory, FILES.plan));
  if (text === undefined) return undefined;
  const { isArchive, hasRest, databases }: ImportPlan = JSON.parse(text);
  const file = join(directory, FILES.dump);
  const rest = () => createReadStream(join(directory, FILES.rest));
  const omitted: string[] = [];
  const note = (texts: readonly string[]) => void omitted.push(...texts);
  if (scratch instanceof Postgres) {
    const dump = () =>
      isArchive
        ? stream(['pg_restore', '--file=-', file], { ...scratch.options, failure: 'BAD_FILE' })
        : createReadStream(file);
    if (hasRest) note((await scratch.load(rest, isPartial)).omitted);
    for (const each of databases) note(await replacePostgres(scratch, each, dump, isPartial));
  } else {
    // Grants and views in the rest may refer to these tables.
    const replace = async () => {
      for (const each of databases)
        note(
          await scratch.replace(
            each.to,
            each.options ?? '',
            portableMysql(createReadStream(file), each),
            isPartial,
          ),
        );
    };
    if (hasRest) note((await scratch.load(rest, isPartial, replace)).omitted);
    else await replace();
  }
  const tables = await scratch.tables();
  const summaries = databases.map(({ to }) => {
    const own = tables.filter(({ database }) => database === to);
    if (own.length === 0) throw new BackupError('BAD_FILE', `it creates no table in ${to}`);
    return `${counted(own.length, 'table')} in ${to}, ${own.filter(({ hasRows }) => hasRows).length} with rows`;
  });
  return { summary: summaries.join('; '), omitted };
}

/** The owner creates all objects, and is a superuser in the meantime, as extensions require. */
async function replacePostgres(
  server: Postgres,
  database: ImportedDatabase,
  dump: Dump,
  isPartial: boolean,
): Promise<string[]> {
  const [name, role] = [database.to, database.owner ?? server.user].map(identifier);
  const drop = `DROP DATABASE IF EXISTS ${name} ${(await server.canForce()) ? '(FORCE)' : ''}`;
  const isSuperuser = String(await server.query(`SET ROLE ${role}; SHOW is_superuser`)) === 'on';
  const attempt = async (hasSearchPath: boolean) => {
    await server.query(
      `${drop}; CREATE DATABASE ${name} TEMPLATE template0 OWNER ${role} ${database.options ?? ''}`,
      'template1',
    );
    const script = prefixed<Buffer>(Buffer.from(`SET ROLE ${role};\n`), portablePostgres(dump(), database));
    return await server.execute(script, { hasSearchPath, isPartial }, database.to);
  };
  if (!isSuperuser) await server.query(`ALTER ROLE ${role} SUPERUSER`);
  const omitted = (await attempt(isPartial)) ?? (await attempt(true)) ?? [];
  if (!isSuperuser) await server.query(`ALTER ROLE ${role} NOSUPERUSER`);
  for (const setting of database.settings ?? []) await server.query(setting, database.to);
  await server.finish(database.to, isPartial);
  return omitted;
}
