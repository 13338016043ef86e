/** An app that was written for Compose: it has no health check, declares no ports, and creates no directory for its volume. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openSmallApp, type SmallApp } from './small-app.ts';

const DEPLOY = 'deploy --watch 1 --ready-limit 600';
const DONE = /exit 0\n$/;
/** It responds with 503 to its first requests. */
const SERVER = `let left = Number(process.env.BOOT_REQUESTS);
const { createServer } = require('http');
createServer((_, response) => response.writeHead(left-- > 0 ? 503 : 200).end('shop')).listen(8000);
createServer((_, response) => response.end('broker')).listen(5679);`;
let app: SmallApp;

async function write(BOOT_REQUESTS: number, order = 'start-first'): Promise<void> {
  const web = {
    image: app.image,
    command: ['/opt/rollcall/bin/node', '-e', SERVER],
    environment: { BOOT_REQUESTS },
    volumes: ['uploads:/srv/uploads'],
    deploy: { update_config: { order } },
    'x-rollcall': { route: '/' },
  };
  const runner = { image: app.image, init: true, environment: { BROKER_URI: 'http://web:5679' } };
  await app.write({ services: { web, runner }, volumes: { uploads: {} } });
}

beforeAll(async () => {
  app = await openSmallApp('unprepared');
  await write(0);
  expect(await app.rollcall(DEPLOY)).toMatch(DONE);
});
afterAll(() => app?.close());

test('its user can write to a new volume', async () => {
  expect(await app.rollcall('exec web -- touch /srv/uploads/photo')).toBe('exit 0\n');
});

test('a port that only a variable names is reachable', async () => {
  expect(await app.rollcall("exec runner -- sh -c 'wget -qO- $BROKER_URI'")).toBe('brokerexit 0\n');
});

test.each(['start-first', 'stop-first'])('no client sees it boot, with %s', async (order) => {
  await write(100, order);
  let isDeploying = true;
  const deploying = app.rollcall(DEPLOY).finally(() => (isDeploying = false));
  const responses = new Set();
  while (isDeploying) responses.add(await app.get('/'));
  expect(await deploying).toMatch(/replace +web.*exit 0\n$/s);
  expect([...responses]).toEqual(['shop']);
});
