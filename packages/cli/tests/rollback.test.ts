import { setTimeout as sleep } from 'node:timers/promises';
import { request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { appImage, ClusterUnderTest, PAUSE_MS } from './cluster-under-test.ts';
import { mostAtOnce } from './running-at-once.ts';

const HOST = 'shop.example.com';

/** The tests build on each other: each starts from the state that the previous one left. */
let stage: Stage;
let cluster: ClusterUnderTest;
let shop: string;

/** Moves one tag to another version of the app. */
const build = (version: string) => stage.image('moving', `FROM ${shop}\nENV VERSION=${version}\n`);

beforeAll(async () => {
  stage = await Stage.open('rollback');
  cluster = await ClusterUnderTest.open(stage);
  shop = await appImage(stage, 'shop');
  await cluster.up(
    ...['--image', await build('old'), '--nodes', '1', '--route', HOST, '-e', `HOST=${HOST}`],
    ...['--balancer-env', 'ROLLCALL_WAIT_SECONDS=2'],
  );
});

afterAll(async () => {
  await cluster?.run('down', '--volumes');
  await stage?.close();
});

const get = (path: string) =>
  request(`http://127.0.0.1:${cluster.http}${path}`, { headers: { host: HOST }, limitMs: 120_000 });

/** Requests some paths in turn during an action. @returns the action's result and the statuses seen */
async function underTraffic<T>(paths: readonly string[], act: () => Promise<T>): Promise<[T, number[]]> {
  const statuses = new Set<number>();
  const round = async (pauseMs: number) => {
    for (const path of paths) statuses.add((await get(path).finally(() => sleep(pauseMs))).status);
  };
  for (let count = 0; count < 30; count += 1) await round(0);
  let isOver = false;
  const client = (async () => {
    while (!isOver) await round(PAUSE_MS);
  })();
  // A failed request is reported after the action.
  client.catch(() => undefined);
  try {
    return [await act(), [...statuses].sort()];
  } finally {
    isOver = true;
    await client;
  }
}

/** A change that must be rolled back. The watch is so long that only a fault ends it. @returns the error */
async function rolledBack(...words: string[]): Promise<string> {
  return await rolledBackTo(await cluster.containers(), ...words);
}

async function rolledBackTo(before: Record<string, string>, ...words: string[]): Promise<string> {
  const { code, stderr } = await cluster.run('up', ...words, '--watch', '500');
  expect({ code, stderr }).toEqual({
    code: 1,
    stderr: expect.stringContaining('The deploy was rolled back'),
  });
  expect(await cluster.containers()).toEqual(before);
  return stderr.slice(stderr.indexOf('rollcall: '));
}

describe('a release that responds with 500', () => {
  async function expectRollbackForOnePath(): Promise<void> {
    const [error] = await underTraffic(['/', '/cart', '/about'], () => rolledBack('-e', 'BROKEN=/cart'));
    expect(error).toMatch(
      /the new nodes of web responded with 5xx to \d+ of \d+ requests, the old ones to 0 of/,
    );
    expect(error).toContain('Requests that failed:\n    GET /cart: 500\n');
  }

  it("is rolled back without any traffic, by a probe with the route's host that follows a redirect", async () => {
    const error = await rolledBack('-e', 'BROKEN=/', '-e', 'FORCE_HTTPS=1');
    expect(error).toContain('s2 fails a request that the old nodes serve [BAD_RESPONSES]');
    expect(error).toContain(`New: GET https://${HOST}/: 500\n  Old: GET http://${HOST}/: 200`);
    expect(error).toContain('TypeError in /');
  });

  it('is rolled back by real responses when only one path fails', expectRollbackForOnePath);

  it('is deployed with --watch 0, and an app that already had errors can be deployed', async () => {
    expect(await cluster.run('up', '-e', 'BROKEN=/', '--watch', '0')).toMatchObject({ code: 0 });
    // With two nodes in turn, this order sends all requests for the broken path to one of them.
    const [outcome] = await underTraffic(['/', '/about'], () =>
      cluster.run('up', '-e', 'VERSION=2', '--watch', '2'),
    );
    expect(outcome).toMatchObject({ code: 0 });
    expect((await get('/about')).text()).toBe('2');
  });

  it('is deployed if a URL that always failed is first requested once the old node is drained', async () => {
    await cluster.succeed('up', '-e', 'BROKEN=/report');
    const [outcome] = await underTraffic(['/'], async () => {
      const deploy = cluster.start('up', '-e', 'VERSION=2.1', '--watch', '3');
      let inARow = 0;
      await until(
        'the drain',
        async () => {
          inARow = (await get('/')).text() === '2.1' ? inARow + 1 : 0;
          return inARow >= 20;
        },
        { everyMs: 5 },
      );
      for (let sent = 0; sent < 20; sent += 1) expect((await get('/report')).status).toBe(500);
      return await deploy.outcome;
    });
    expect(outcome).toMatchObject({ code: 0 });
  });

  it('is rolled back by real responses with compression, too', async () => {
    await cluster.succeed('up', '--env-rm', 'BROKEN', '--set', 'compression=on');
    await expectRollbackForOnePath();
  });
});

describe('a release without any 5xx', () => {
  const PAGES = ['/cart', '/about', '/search'];

  it.each([
    ['404', 'responded with 4xx', '404'],
    ['400', 'responded with 4xx', '400'],
    ['cut', 'sent a truncated response', 'truncated'],
    ['slow', 'sent no response within 15 s', 'no response'],
  ])('is rolled back if its pages are %s', async (fault, message, example) => {
    for (let round = 0; round < 30; round += 1) await Promise.all(PAGES.map(get));
    // These clients do not wait for each other, and expect failures.
    const clients = setInterval(() => void Promise.allSettled(PAGES.map(get)), 200);
    onTestFinished(() => clearInterval(clients));
    const error = await rolledBack('-e', `BROKEN=${PAGES.join(' ')}`, '-e', `FAULT=${fault}`);
    expect(error).toContain(`the new nodes of web ${message} to `);
    expect(error).toMatch(new RegExp(`GET /\\w+: ${example}\n.*add --watch 0`, 's'));
  });
});

it("a node that does not become ready is reported with the app's lines and the options that may help", async () => {
  const before = await cluster.containers();
  const change = ['-e', 'ROLLCALL_CHECK=/'];
  // The timeout must not expire before the app has started, so only a second command, which resumes the first, has one.
  const first = cluster.start('up', ...change);
  await until("the app to reject the check's host", () => cluster.ps(), {
    accept: ({ problems }) => problems.some(({ problem }) => String(problem).includes('with 400')),
    everyMs: 1_000,
  });
  first.interrupt();
  await first.outcome;
  const error = await rolledBackTo(before, ...change, '--ready-limit', '1');
  expect(error).toMatch(/\[NOT_READY\].*The app's last lines:\n {4}migrating\n.*--ready-limit 300/s);
  expect(error).toContain('-e ROLLCALL_CHECK_HOST=');
  expect(error).not.toContain('"level"');
});

describe('the only node of an HTTP service with a volume', () => {
  it('stops first, and requests are held for longer than ROLLCALL_WAIT_SECONDS', async () => {
    await cluster.succeed('up', '-v', `${stage.id}-data:/data`);
    const [most, statuses] = await underTraffic(['/'], () =>
      mostAtOnce(cluster, 'web', () => cluster.succeed('up', '-e', 'START_MS=4000', '-e', 'VERSION=3')),
    );
    expect({ most, statuses }).toEqual({ most: 1, statuses: [200] });
  });

  it('is compared with its predecessor, although the two never run together', async () => {
    const most = await mostAtOnce(cluster, 'web', async () => {
      const error = await rolledBack('-e', 'START_MS=0', '-e', 'BROKEN=/');
      expect(error).toContain('[BAD_RESPONSES]');
      expect(error).toContain(`New: GET http://${HOST}/: 500\n  Old: GET http://${HOST}/: 200`);
    });
    expect(most).toBe(1);
    expect((await get('/')).text()).toBe('3');
  });

  it('starts first with --order start-first', async () => {
    const up = () =>
      cluster.succeed('up', '--env-rm', 'START_MS', '--env-rm', 'VERSION', '--order', 'start-first');
    expect(await mostAtOnce(cluster, 'web', up)).toBe(2);
  });
});

it('rollback restores the image that a tag had, and removes a variable that was added', async () => {
  await cluster.succeed('up', '--image', await build('new'), '-e', 'BROKEN=/other');
  expect([(await get('/')).text(), (await get('/other')).status]).toEqual(['new', 500]);
  await cluster.succeed('rollback');
  expect([(await get('/')).text(), (await get('/other')).status]).toEqual(['old', 200]);
  const [last, restored] = JSON.parse(await cluster.succeed('releases', '--json'));
  expect([last.isCurrent, restored.isCurrent]).toEqual([false, true]);
});
