/** A database that is stopped or gone does not go unnoticed. The simulator's test of this name has the other cases. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openSmallApp, type SmallApp } from './small-app.ts';

// The tests build on each other.
let app: SmallApp;

const own = () => `--filter label=rollcall.cluster=${app.name}`;
const prune = () => app.terminal.run(`docker container prune --force ${own()}`);

beforeAll(async () => {
  app = await openSmallApp('missing');
  const { image } = app;
  const plain = { image, init: true, volumes: ['data:/data'], 'x-rollcall': { plain: true } };
  await app.write({
    services: {
      web: { image, 'x-rollcall': { route: '/' } },
      db: plain,
      seed: { ...plain, command: ['sh', '-c', 'echo row >> /data/rows'] },
    },
    volumes: { data: {} },
  });
  expect(await app.rollcall('deploy --watch 0')).toMatch(/exit 0\n$/);
});

afterAll(() => app?.close());

test('an upgrade after everything was stopped fails until the database runs', async () => {
  await app.terminal.run(`docker stop $(docker ps --quiet ${own()})`);
  expect(await app.rollcall('upgrade --watch 0')).toMatch(
    /runs without db \[NODE_DOWN\]\n +db: it was stopped; start it with `rollcall restart db`\.\nexit 1\n$/,
  );
  expect(await app.rollcall('restart db')).toMatch(/db was restarted\nexit 0\n$/);
  expect(await app.rollcall('upgrade --watch 0')).toMatch(/exit 0\n$/);
});

test('a pruned database is a problem, unlike a pruned seed, and a deploy brings it back with its data', async () => {
  await app.terminal.run(`docker stop ${app.name}-db1`);
  await prune();
  const problem = 'db: it is part of the app, but has no container; create it with `rollcall deploy`';
  expect(await app.rollcall('ps')).toContain(`Problems\n  ${problem}\nexit 0`);
  expect(await app.rollcall('restart db')).toContain(`[NODE_DOWN]\n  ${problem}`);
  expect(await app.rollcall('deploy --watch 0')).toMatch(/exit 0\n$/);
  expect(await app.rollcall('exec db -- cat /data/rows')).toContain('row\nrow\n');
  expect(await app.rollcall('ps')).not.toContain('Problems');
});
