import { MARIADB, POSTGRES } from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { openSmallApp } from './small-app.ts';

const DEPLOY = 'deploy --watch 0 --ready-limit 600';
const DONE = /exit 0\n$/;

test.each([
  {
    name: 'postgres',
    dockerfile: POSTGRES,
    volumes: [],
    variables: (password: string) => ({ POSTGRES_USER: 'shop', POSTGRES_PASSWORD: password }),
    clients: (password: string) => [`psql postgres://shop:${password}@db -c`],
  },
  {
    name: 'mariadb',
    dockerfile: MARIADB,
    volumes: ['data:/var/lib/mysql'],
    variables: (password: string) => ({
      MARIADB_USER: 'shop',
      MARIADB_PASSWORD: password,
      MARIADB_ROOT_PASSWORD: password,
    }),
    clients: (password: string) =>
      ['root', 'shop'].map((user) => `mariadb -h db -u ${user} -p${password} -e`),
  },
])(
  'a new password for $name is marked, and the printed statements apply it',
  async ({ name, dockerfile, volumes, variables, clients }) => {
    const app = await openSmallApp('passwords');
    onTestFinished(() => app.close());
    const image = await app.stage.image(`${app.name}/${name}`, dockerfile);
    const web = { image: app.image, scale: 1, 'x-rollcall': { route: '/' } };
    const write = (password: string) =>
      app.write(
        {
          services: { web, db: { image, volumes, environment: variables(password) } },
          volumes: { data: {} },
        },
        { protect: true },
      );
    await write('old');
    expect(await app.rollcall(DEPLOY)).toMatch(DONE);

    await write('NEW');
    expect(await app.rollcall(`${DEPLOY} 2>&1 | tee plan`)).toMatch(
      /NOT_CONFIRMED.*keeps its current password/s,
    );
    expect(await app.rollcall(`exec db -- ${clients('old')[0]} "$(grep -o 'ALTER USER.*' plan)"`)).toMatch(
      DONE,
    );
    expect(await app.rollcall(`${DEPLOY} --yes`)).toMatch(DONE);
    for (const client of clients('NEW'))
      expect(await app.rollcall(`exec db -- ${client} 'SELECT 1'`)).toMatch(DONE);
    for (const client of clients('old'))
      expect(await app.rollcall(`exec db -- ${client} 'SELECT 1'`)).toMatch(/denied|authentication failed/);
  },
);
