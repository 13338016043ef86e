/** A database's image applies its passwords only to an empty data directory. */
import { isBelow, type Risk, type Spec } from '@rollcall/deploy';
import { imagesNamed } from '@rollcall/deploy/internal';

/** A service's variables by name, and its secrets by path. */
export type Values = ReadonlyMap<string, string>;

interface Login {
  readonly password: string;
  readonly directory: string;
  /** These declare a volume for the data, which passes from one container to the next. */
  readonly images: RegExp;
  statement(read: (variable: string) => string | undefined): string;
}

const MYSQL = { directory: '/var/lib/mysql', images: imagesNamed('mysql mariadb') };
const SERVER_COMMAND = /^(-|(postgres|mysqld|mariadbd|mongod)$)/;

const LOGINS: readonly Login[] = [
  {
    password: 'POSTGRES_PASSWORD',
    directory: '/var/lib/postgresql',
    images: imagesNamed('postgres postgis pgvector timescaledb'),
    statement: (read) => `ALTER USER "${read('POSTGRES_USER') || 'postgres'}" PASSWORD 'NEW';`,
  },
  ...['MYSQL', 'MARIADB'].flatMap((prefix): Login[] => [
    {
      password: `${prefix}_PASSWORD`,
      ...MYSQL,
      statement: (read) =>
        `ALTER USER '${read('MARIADB_USER') ?? read('MYSQL_USER')}'@'%' IDENTIFIED BY 'NEW';`,
    },
    {
      password: `${prefix}_ROOT_PASSWORD`,
      ...MYSQL,
      statement: () =>
        "ALTER USER IF EXISTS 'root'@'%' IDENTIFIED BY 'NEW', 'root'@'localhost' IDENTIFIED BY 'NEW';",
    },
  ]),
  {
    password: 'MONGO_INITDB_ROOT_PASSWORD',
    directory: '/data/db',
    images: imagesNamed('mongo'),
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
  return LOGINS.filter(
    ({ password, ...database }) =>
      readOld(password) &&
      readNew(password) &&
      readOld(password) !== readNew(password) &&
      keepsData(spec, database),
  ).map(({ password, statement }) => ({
    kind: 'change',
    text: `${password} changes, but the existing database of ${spec.service} keeps its current password`,
    advice: [
      'Unless you already have, run this there, with the password in place of NEW:',
      statement(readOld),
    ],
  }));
}

/** A database's clients often have the same variables, and some have the same image. */
function keepsData(spec: Spec, { directory, images }: Pick<Login, 'directory' | 'images'>): boolean {
  const coverData = (mounts: Spec['volumes'] = {}) =>
    Object.keys(mounts).some(
      (path) =>
        isBelow(`${path}/`, directory) ||
        (directory.includes('postgres') && isBelow(`${spec.env['PGDATA']}/`, path)),
    );
  const [program] = spec.command ?? [];
  const isServer = images.test(spec.image) && !spec.entrypoint && (!program || SERVER_COMMAND.test(program));
  return coverData(spec.volumes) || (isServer && !coverData(spec.tmpfs));
}
