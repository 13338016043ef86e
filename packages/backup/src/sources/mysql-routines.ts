/**
 * Stored routines, for a login that cannot read all of them. With a random root password, those of init scripts belong
 * to root, and mysqldump fails on the first. The dump then has a placeholder, so that views and triggers still load.
 */

import { quoted } from './mysql-script.ts';

const PLACEHOLDER = 'This routine was not in the backup';
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', 0: '\0' };

interface Server {
  rows(columns: readonly string[], from: string): Promise<string[][]>;
  query(input: string, ...options: string[]): Promise<string[]>;
}

export interface Routine {
  readonly database: string;
  /** Such as "FUNCTION `shop`.`total`". */
  readonly title: string;
  /** Empty for a procedure. */
  readonly returns: string;
  readonly parameters: number;
  readonly isReadable: boolean;
  readonly isPlaceholder: boolean;
}

export async function listRoutines(server: Server): Promise<Routine[]> {
  const rows = await server.rows(
    [
      'routine_schema',
      'CONCAT(routine_type)',
      'routine_name',
      "IFNULL(dtd_identifier, '')",
      "LEFT(IFNULL(routine_definition, ''), 1)",
      'routine_comment',
      `CONCAT((SELECT COUNT(*) FROM information_schema.parameters p WHERE p.specific_schema = r.routine_schema
        AND p.specific_name = r.routine_name AND p.routine_type = r.routine_type AND p.ordinal_position > 0))`,
    ],
    "information_schema.routines r WHERE routine_schema NOT IN ('mysql', 'sys') ORDER BY 1, 2, 3",
  );
  return rows.map(([database = '', type, name = '', returns = '', body, comment, parameters]) => ({
    database,
    title: `${type} ${quoted(database)}.${quoted(name)}`,
    returns,
    parameters: Number(parameters),
    isReadable: body !== '',
    isPlaceholder: comment === PLACEHOLDER,
  }));
}

/** Returns a script that creates or replaces a routine, or its placeholder. */
export async function routineScript(
  server: Server,
  { database, title, returns, parameters, isReadable }: Routine,
): Promise<string> {
  const failure = `SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = '${PLACEHOLDER}';`;
  const placeholder = `CREATE ${title}(${Array.from({ length: parameters }, (_, at) => `p${at} TEXT`)}) ${returns && `RETURNS ${returns}`} NO SQL COMMENT '${PLACEHOLDER}'
    BEGIN ${failure} ${returns && 'RETURN NULL;'} END`;
  const [row] = isReadable ? await server.query(`SHOW CREATE ${title}`, '--skip-raw') : [];
  const [, mode = '', creation = placeholder] =
    row?.split('\t').map((field) => field.replace(/\\(.)/g, (_, letter) => ESCAPES[letter] ?? letter)) ?? [];
  return `USE ${quoted(database)};\nDROP ${title.replace(' `', ' IF EXISTS `')};\nSET sql_mode = '${mode}';
DELIMITER ;;\n${creation}\n;;\nDELIMITER ;\nSET sql_mode = DEFAULT;\n`;
}
