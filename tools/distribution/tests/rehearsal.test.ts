/** Rehearses Django's migrations on each kind of database, while clients read from production. */

import { MARIADB, POSTGRES } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { withName } from './named.ts';
import { DROP_PHONE, SHOP, shopService, sql } from './rehearsal-app.ts';
import { openSmallApp, type SmallApp } from './small-app.ts';
import { Visitors } from './visitors.ts';

const DATABASES = [
  {
    kind: 'postgres',
    engine: 'postgresql',
    dockerfile: POSTGRES,
    path: '/var/lib/postgresql/data',
    environment: { POSTGRES_USER: 'shop', POSTGRES_PASSWORD: 'secret' },
  },
  {
    kind: 'mariadb',
    engine: 'mysql',
    dockerfile: MARIADB,
    path: '/var/lib/mysql',
    environment: {
      MARIADB_RANDOM_ROOT_PASSWORD: '1',
      MARIADB_DATABASE: 'shop',
      MARIADB_USER: 'shop',
      MARIADB_PASSWORD: 'secret',
    },
  },
  { kind: 'sqlite', engine: 'sqlite3' },
];

const SAFE = [
  'AddField("customer", "note", TextField(null=True))',
  'AddIndex("customer", Index(fields=["email"], name="by_email"))',
  'AlterField("customer", "email", CharField(max_length=200))',
  'CreateModel("Order", [("id", AutoField(primary_key=True))])',
  sql("UPDATE store_customer SET note = 'old'"),
];

describe.each(DATABASES)('$kind', ({ kind, engine, dockerfile, path, environment }) => {
  const owner = dockerfile ? 'db' : 'web';
  const isPostgres = kind === 'postgres';
  let app: SmallApp;
  let write: (migrations: string[], variables?: object, keys?: object) => Promise<void>;
  let page: string;
  let checksum: string;

  /** A dump has a date or a random key in these lines. */
  const readChecksum = () =>
    app.terminal.run(
      `rollcall backup ${owner} -o all.db --force >&2 && grep -av 'restrict \\|^-- Dump' all.db | sha256sum`,
    );

  async function rehearse(migrations: string[], variables = {}) {
    await write(migrations, variables);
    const run = () => app.rollcall('deploy --rehearse --ready-limit 300');
    const output = await new Visitors(() => Number(app.http)).during(
      { 'http://shop.test/customers': page },
      run,
    );
    expect(await withName(app.stage.docker, `${app.name}-rehearsal`)).toEqual([]);
    return output;
  }

  beforeAll(async () => {
    app = await openSmallApp('rehearse');
    const [web, image, repository] = await Promise.all([
      app.stage.image('shop', SHOP),
      dockerfile && app.stage.image(kind, dockerfile),
      app.stage.directory(),
    ]);
    const backup = {
      repository,
      password: 'secret',
      schedule: '0 3 29 2 *',
      'restore-test': 'never',
      services: { [owner]: kind },
    };
    const db = image && { image, environment, volumes: [`data:${path}`] };
    write = (migrations, variables, keys) =>
      app.write(
        { services: { web: shopService(web, engine, migrations, variables), db }, volumes: { data: {} } },
        { backup, ...keys },
      );
    await write([], {}, { rehearse: true });
    expect(await app.rollcall('deploy --watch 0 --ready-limit 300')).toMatch(/exit 0\n$/);
    [page, checksum] = [String(await app.get('/customers')), await readChecksum()];
    expect(page).toContain('c@shop.test');
  });

  afterAll(() => app?.close());

  test('five safe migrations pass', async () => {
    expect(await rehearse(SAFE)).toMatch(
      /Applying store.m5.*snapshot \w+, taken for this rehearsal.*passed in .*running release +works; 2 pages.*new release +works; 2 pages.*nothing disappears.*exit 0\n$/s,
    );
  });

  test.each([
    [
      'a unique index over duplicates',
      'AlterField("customer", "email", CharField(max_length=80, unique=True))',
      /unique|duplicate/i,
    ],
    [
      'NOT NULL over nulls',
      'AlterField("customer", "phone", CharField(max_length=20))',
      /Error.*(null|truncated)/i,
    ],
  ])('%s fails', async (_, operation, cause) => {
    const output = await rehearse([operation]);
    expect(output).toMatch(/migration +web: FAILED.*new release +not started.*REHEARSAL_FAILED.*exit 1\n$/s);
    expect(output).toMatch(cause);
  });

  test('a dropped column breaks the running release, and a mass delete is reported', async () => {
    expect(
      await rehearse([DROP_PHONE, sql('DELETE FROM store_customer WHERE id > 1')], { COLUMNS_READ: 'email' }),
    ).toMatch(
      /running release +FAILS.*customers: 500 instead of 200.*new release +works.*store_customer.phone disappears.*loses 3 of 4 rows.*exit 1\n$/s,
    );
  });

  test.runIf(isPostgres)('--json reports a renamed column and a long lock', async () => {
    await write([`RenameField("customer", "phone", "mobile"), ${sql('SELECT pg_sleep(10)')}`]);
    const report = JSON.parse(
      await app.terminal.run('! rollcall deploy --rehearse --json --ready-limit 300'),
    );
    const broken = { comparedPages: 2, failures: [expect.stringContaining('/customers: 500')] };
    expect(report).toMatchObject({
      hasPassed: false,
      runningRelease: broken,
      newRelease: broken,
      databases: [
        { droppedColumns: ['store_customer.phone'], lock: { table: 'store_customer', blocksReads: true } },
      ],
    });
    expect(report.databases[0].lock.seconds).toBeGreaterThan(5);
  });

  test("production's data is unchanged", async () => {
    expect(await readChecksum()).toBe(checksum);
  });

  test.runIf(isPostgres)('the key marks a mass delete, and deploys a safe migration', async () => {
    const [deploy, keys] = ['deploy --watch 0 --ready-limit 300', { rehearse: true, protect: true }];
    await write(SAFE, { COLUMNS_READ: 'note' }, keys);
    expect(await app.rollcall(deploy)).toMatch(/Rehearsal of.*Plan for.*runs release 2.*exit 0\n$/s);
    expect(await app.rollcall(deploy)).not.toContain('Rehearsal');
    await write([...SAFE, sql('DELETE FROM store_customer')], { COLUMNS_READ: 'note' }, keys);
    expect(await app.rollcall(deploy)).toMatch(
      /running release +works; 2 pages.*deletes many rows of store_customer.*NOT_CONFIRMED/s,
    );
    expect(await app.get('/customers')).toContain('old');
  });
});
