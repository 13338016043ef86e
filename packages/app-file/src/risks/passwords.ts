/** A database's image applies its passwords only to an empty data directory. */
import { isBelow, type Risk, type Spec } from '@rollcall/deploy';

/** A service's variables by name, and its secrets by path. */
export type Values = ReadonlyMap<string, string>;

interface Login {
  readonly password: string;
  readonly directory: string;
  statement(read: (variable: string) => string | undefined): string;
}

const LOGINS: readonly Login[] = [
  {
    password: 'POSTGRES_PASSWORD',
    directory: '/var/lib/postgresql',
    statement: (read) => `ALTER USER "${read('POSTGRES_USER') || 'postgres'}" PASSWORD 'NEW';`,
  },
  ...['MYSQL', 'MARIADB'].flatMap((prefix): Login[] => [
    {
      password: `${prefix}_PASSWORD`,
      directory: '/var/lib/mysql',
      statement: (read) =>
        `ALTER USER '${read('MARIADB_USER') ?? read('MYSQL_USER')}'@'%' IDENTIFIED BY 'NEW';`,
    },
    {
      password: `${prefix}_ROOT_PASSWORD`,
      directory: '/var/lib/mysql',
      statement: () =>
        "ALTER USER IF EXISTS 'root'@'%' IDENTIFIED BY 'NEW', 'root'@'localhost' IDENTIFIED BY 'NEW';",
    },
  ]),
  {
    password: 'MONGO_INITDB_ROOT_PASSWORD',
    directory: '/data/db',
    statement: (read) =>
      `db.getSiblingDB('admin').changeUserPassword('${read('MONGO_INITDB_ROOT_USERNAME')}', 'NEW')`,
  },
];

export function passwordRisks({
  spec,
  before,
  now,
}: {
  readonly spec: Spec;
  readonly before: Values;
  readonly now: Values;
}): Risk[] {
  const reader = (values: Values) => (name: string) =>
    values.get(name) ?? values.get(values.get(`${name}_FILE`) ?? '')?.trimEnd();
  const [readOld, readNew] = [reader(before), reader(now)];
  // Its clients often have the same variables.
  const hasData = (directory: string) =>
    Object.keys(spec.volumes ?? {}).some(
      (path) =>
        isBelow(`${path}/`, directory) ||
        (directory.includes('postgres') && isBelow(`${spec.env['PGDATA']}/`, path)),
    );
  return LOGINS.filter(
    ({ password, directory }) =>
      readOld(password) && readNew(password) && readOld(password) !== readNew(password) && hasData(directory),
  ).map(({ password, statement }) => ({
    kind: 'change',
    text: `${password} changes, but the existing database of ${spec.service} keeps its current password`,
    advice: [
      'Unless you already have, run this there, with the password in place of NEW:',
      statement(readOld),
    ],
  }));
}
