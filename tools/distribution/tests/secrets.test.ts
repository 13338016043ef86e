/** A team deploys an app whose variables are in an encrypted file. The tests build on each other. */
import { withPackages } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openSmallApp, type SmallApp } from './small-app.ts';

const DEPLOY = 'deploy --watch 0 --ready-limit 600';
const DONE = /exit 0\n$/;
let app: SmallApp;

const useMachine = (name: string) =>
  app.terminal.run(`eval export XDG_CONFIG_HOME=${app.terminal.directory}/${name}`);
/** From `env_file`, a second one, a reference, a secret and a mount. */
const values = (scope = '') =>
  app.rollcall(
    `exec web ${scope} -- sh -c 'echo $TOKEN $SHARED $COPY $(cat /run/secrets/token) $(cat /app/.env) $DEBUG'`,
  );

beforeAll(async () => {
  app = await openSmallApp('secrets');
  const web = {
    image: app.image,
    scale: 1,
    env_file: ['shared.env', '.env'],
    environment: { COPY: '$TOKEN' },
    secrets: ['token'],
    volumes: ['./.env:/app/.env:ro'],
    'x-rollcall': { route: 'shop.localhost' },
  };
  await app.write(
    { services: { web }, secrets: { token: { environment: 'TOKEN' } } },
    { protect: true, mounts: { './.env': 'config' } },
  );
  await app.terminal.run(
    "printf 'TOKEN=development\\nDEBUG=on' > .env; echo SHARED=shared > shared.env; echo TOKEN=first > plain",
  );
  await app.terminal.run('eval export TOKEN=shell');
  await useMachine('first');
});
afterAll(() => app?.close());

test('the file replaces .env and the shell everywhere, and age can read it', async () => {
  expect(await app.rollcall('secrets import plain')).toMatch(DONE);
  expect(await app.rollcall(DEPLOY)).toMatch(DONE);
  expect(await values()).toBe('first shared first first TOKEN=first\nexit 0\n');
  const age = await app.stage.image('age', withPackages(['age']));
  const decrypt = 'age --decrypt --identity first/rollcall/keys.txt production.env.age';
  expect(await app.terminal.run(`docker run --rm -v "$PWD:/app" -w /app ${age} ${decrypt}`)).toBe(
    'TOKEN=first\n',
  );
});

test('a clone without .env needs only the key, and a rotation no confirmation', async () => {
  await app.terminal.run(
    'rollcall secrets key > key; mv .env development; cp production.env.age stale.env.age',
  );
  await useMachine('second');
  await app.terminal.run('rollcall secrets add-key < key && echo second | rollcall secrets set TOKEN');
  expect(await app.rollcall(DEPLOY)).toMatch(DONE);
  expect(await values()).toBe("second shared second second TOKEN='second'\nexit 0\n");
});

test.each([
  ['stale.env.age', 'TOKEN returns to the value that it had in release 1'],
  ['development', 'the last one read production.env.age'],
])('a deploy with the variables in %s needs a confirmation', async (file, text) => {
  expect(await app.rollcall(`${DEPLOY} --env-file ${file}`)).toMatch(
    new RegExp(`NOT_CONFIRMED.*${text}`, 's'),
  );
});

test('without the key, a deploy stops, but ps, logs and rollback work', async () => {
  await useMachine('third');
  expect(await app.rollcall(DEPLOY)).toMatch(/KEY_ABSENT.*exit 1\n$/s);
  for (const line of ['ps', 'logs', 'rollback --watch 0 --ready-limit 600'])
    expect(await app.rollcall(line)).toMatch(DONE);
  expect(await values()).toMatch(/^first/);
});

test('a preview needs only its own key', async () => {
  await app.terminal.run('echo preview | rollcall secrets set TOKEN --previews');
  expect(await app.rollcall(`${DEPLOY} --preview one`)).toMatch(DONE);
  expect(await values('--preview one')).toBe("preview preview preview TOKEN='preview'\nexit 0\n");
});

test('a mounted directory gets no env file as plain text', async () => {
  await useMachine('second');
  await app.terminal.run('cp development .env');
  const web = {
    image: app.image,
    scale: 1,
    volumes: ['.:/app:ro'],
    'x-rollcall': { route: 'shop.localhost' },
  };
  await app.write({ services: { web } }, { 'env-file': 'production.env.age', mounts: { '.': 'config' } });
  expect(await app.rollcall(`${DEPLOY} --yes`)).toMatch(DONE);
  expect(await app.get('/.env', 'shop.localhost')).toBe(404);
  expect(await app.get('/production.env.age', 'shop.localhost')).toContain('BEGIN AGE ENCRYPTED FILE');
});

test("a preview gets no value from an included project's .env", async () => {
  await useMachine('third');
  const web = {
    image: app.image,
    env_file: '.env',
    environment: { COPY: '$TOKEN', DEBUG: '$SHARED' },
    'x-rollcall': { route: 'shop.localhost' },
  };
  await app.terminal.run(
    `mkdir part && cd part && printf 'TOKEN=live\\nSHARED=live' > .env && echo '${JSON.stringify({ services: { web } })}' > web.yaml`,
  );
  await app.write({ include: ['part/web.yaml'] }, { preview: { 'env-file': 'preview.env.age' } });
  expect(await app.rollcall(`${DEPLOY} --preview refs/heads/One --yes`)).toMatch(DONE);
  expect(await values('--preview one')).toMatch(/^preview preview$/m);
});
