/** A rehearsal only passes on production's current data, and only counts what it has seen. The tests build on each other. */

import { POSTGRES } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { DROP_PHONE, SHOP, shopService } from './rehearsal-app.ts';
import { openSmallApp, type SmallApp } from './small-app.ts';

const UNIQUE = 'AlterField("customer", "email", CharField(max_length=80, unique=True))';
const NOTE = 'AddField("customer", "note", TextField(null=True))';
const DEPLOY = 'deploy --watch 0 --ready-limit 300';

let app: SmallApp;
let write: (migrations: string[], variables?: object) => Promise<void>;

const rehearse = (options = '') => app.rollcall(`deploy --rehearse --ready-limit 300 ${options}`);
const psql = (statement: string) =>
  app.terminal.run(`docker exec ${app.name}-db1 psql -U shop -c "${statement}"`);
const addCustomer = () => psql("INSERT INTO store_customer (email) VALUES ('a@shop.test')");
/** Replaces the duration that the last backup has recorded. */
const makeBackupsSlow = () =>
  app.terminal.run(
    `rollcall exec backup-db -- sed -i 's/"saveSeconds":[0-9.]*/"saveSeconds":600/' /rollcall/state/record.json < /dev/null`,
  );

beforeAll(async () => {
  app = await openSmallApp('rehearse');
  const [shop, image, repository] = await Promise.all([
    app.stage.image('shop', SHOP),
    app.stage.image('postgres', POSTGRES),
    app.stage.directory(),
  ]);
  const backup = {
    repository,
    password: 'secret',
    schedule: '0 3 29 2 *',
    'restore-test': 'never',
    services: { db: 'postgres' },
  };
  const db = {
    image,
    environment: { POSTGRES_USER: 'shop', POSTGRES_PASSWORD: 'secret' },
    volumes: ['data:/var/lib/postgresql/data'],
  };
  write = (migrations, variables) => {
    const web = shopService(shop, 'postgresql', migrations, { NO_ROWS: 1, ...variables });
    web['x-rollcall']['rehearse-paths'].push('/orders');
    return app.write({ services: { web, db }, volumes: { data: {} } }, { backup, rehearse: true });
  };
  await write([]);
  expect(await app.rollcall(DEPLOY)).toMatch(/exit 0\n$/);
});

afterAll(() => app?.close());

test('it does not pass on an empty database, but a deploy only marks that', async () => {
  await write([NOTE]);
  expect(await rehearse()).toMatch(
    /this rehearsal, EMPTY.*nothing was tested on data.*REHEARSAL_FAILED.*exit 1\n$/s,
  );
  expect(await app.rollcall(DEPLOY)).toMatch(/The rehearsal has no result.*runs release 2.*exit 0\n$/s);
});

test('it sees the rows that were inserted after the last backup', async () => {
  await addCustomer();
  await app.terminal.run('rollcall backup db -o one.sql');
  await addCustomer();
  await app.terminal.run('rollcall backup db -o two.sql');
  await write([NOTE, UNIQUE]);
  expect(await rehearse('--skip-backup')).toMatch(/the newest snapshot of db is empty.*exit 1\n$/s);
  expect(await rehearse()).toMatch(/is duplicated.*migration +web: FAILED.*exit 1\n$/s);
});

test('it reuses the snapshot of a slow backup, names the pages that it has compared, and shows the exception', async () => {
  await app.terminal.run('rollcall restore db --from-file one.sql --yes && rollcall backup db');
  await makeBackupsSlow();
  await write([NOTE, DROP_PHONE], { COLUMNS_READ: 'email' });
  const output = await rehearse();
  expect(output).toMatch(
    /snapshot \w+, \d+ \w+ old.*running release +FAILS.*ProgrammingError: column "phone"/s,
  );
  expect(output).toMatch(/new release +works; 2 pages compared: \/, \/customers\n/);
  expect(output).toMatch(/\/orders redirects to \S+\/login, so it was not compared/);
});

test('after an import, it takes a backup however slow that is', async () => {
  await app.terminal.run('rollcall restore db --from-file two.sql --yes');
  await write([NOTE, UNIQUE]);
  expect(await rehearse('--skip-backup')).toMatch(/may be from before a restore or an import.*exit 1\n$/s);
  expect(await rehearse()).toMatch(/is duplicated.*taken for this rehearsal.*exit 1\n$/s);
  expect(await app.terminal.run('rollcall backups db --json')).toMatch(/"reason": ?"rehearsal"/);
});
