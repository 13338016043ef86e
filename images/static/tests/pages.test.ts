import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import {
  type Answer,
  buildExample,
  type RequestOptions,
  request,
  Stage,
  type TestContainer,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';

/** Added to the site in examples/static. */
const PAGES = {
  '/srv/www/site.js': 'void 0;',
  '/srv/www/data.json': '{}',
  '/srv/www/logo.svg': '<svg/>',
  '/srv/www/notes': '0123456789',
  '/srv/www/listed/a.txt': 'a',
  '/srv/www/.git/config': 'a secret',
  '/srv/www/listed/.env': 'a secret',
  '/srv/www/.well-known/security.txt': 'whom to tell',
};

let stage: Stage;
let node: TestContainer;
beforeAll(async () => {
  stage = await Stage.open('pages');
  node = await stage.run({ image: await buildExample(stage, 'static'), ports: [8080], files: PAGES });
  await until('a response', () => get('/'));
});
beforeEach(({ onTestFailed }) => {
  onTestFailed(async () => console.log(await node.logs()));
});
afterAll(() => stage.close());

function get(path: string, options: RequestOptions = {}): Promise<Answer> {
  return request(`http://127.0.0.1:${node.port(8080)}${path}`, { limitMs: 60_000, ...options });
}

interface Status {
  readonly problem?: string;
  readonly roleStatus?: { readonly state: string } | null;
}

async function statusOf(container: TestContainer): Promise<Status> {
  return JSON.parse((await container.readFile('/run/rollcall/status.json')) ?? '{}');
}

/** Sends a path unchanged, which URL would normalize. @returns the whole response */
async function raw(path: string): Promise<string> {
  const socket = connect(node.port(8080), '127.0.0.1');
  socket.write(`GET ${path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n`);
  return await text(socket);
}

it.each([
  ['/', 'text/html'],
  ['/index.html?v=1', 'text/html'],
  ['/site.css', 'text/css;charset=utf-8'],
  ['/site.js', 'text/javascript'],
  ['/data.json', 'application/json'],
  ['/logo.svg', 'image/svg+xml'],
  ['/listed/a.txt', 'text/plain;charset=utf-8'],
  ['/notes', 'application/octet-stream'],
  ['/.well-known/security.txt', 'text/plain;charset=utf-8'],
])('%s is sent as %s', async (path, type) => {
  const { status, headers } = await get(path);
  expect([status, headers['content-type']]).toEqual([200, type]);
});

it.each([
  ['/nothing-here', 404],
  ['/listed/', 403],
  ['/.git/config', 403],
  ['/%2egit/config', 403],
  ['/listed/.env', 403],
  ['/listed/../.git/config', 403],
  ['/../../etc/passwd', 404],
  ['/listed/../../../etc/passwd', 404],
  ['/%2e%2e/%2e%2e/etc/passwd', 404],
  ['/..%2f..%2fetc%2fpasswd', 404],
])('%s gets %i', async (path, status) => {
  const response = await raw(path);
  expect(response).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
  expect(response).not.toMatch(/root:|a secret|a\.txt/);
});

it('responds to a range with that part, and a known ETag with 304', async () => {
  const part = await get('/notes', { headers: { range: 'bytes=2-4' } });
  expect([part.status, part.text()]).toEqual([206, '234']);
  const { etag = '' } = part.headers;
  const { status, body } = await get('/notes', { headers: { 'if-none-match': etag } });
  expect([status, body.length]).toEqual([304, 0]);
});

it('rejects uploads', async () => {
  expect((await get('/', { method: 'POST', body: Buffer.alloc(100_000) })).status).toBe(413);
  expect((await get('/', { method: 'PUT', body: 'other' })).status).toBeGreaterThanOrEqual(400);
  expect((await get('/')).text()).toContain('<h1>Hello from Rollcall</h1>');
});

it('serves changes in the directory', async () => {
  const untilServed = (path: string, expected: string | number) =>
    until(`${path} to be ${expected}`, () => get(path), {
      accept: (response) => [response.status, response.text()].includes(expected),
    });
  await node.writeFiles({ '/srv/www/index.html': '<p>second, and longer</p>', '/srv/www/new.txt': 'new' });
  await untilServed('/', '<p>second, and longer</p>');
  await untilServed('/new.txt', 'new');
  await node.exec(['rm', '/srv/www/new.txt'], { user: '0' });
  await untilServed('/new.txt', 404);
});

it('is not ready without a page at /, and reports the reason', async () => {
  const empty = await stage.run({ image: 'rollcall/static', tmpfs: { '/srv/www': '' } });
  onTestFinished(() => empty.kill());
  const status = await until("the check's result", () => statusOf(empty), {
    accept: ({ problem }) => problem?.includes('GET / responded with') === true,
  });
  expect(status).toMatchObject({
    problem: expect.stringMatching(/the app is not ready: GET \/ responded with 40[34] on port \d+$/),
    roleStatus: { state: 'starting' },
  });
});

it('listens at ROLLCALL_PORT, and logs each request with its client, except its own checks', async () => {
  const other = await stage.run({ image: 'rollcall/static', ports: [80], env: { ROLLCALL_PORT: '80' } });
  await until('a check to pass', () => statusOf(other), {
    accept: ({ roleStatus }) => roleStatus?.state === 'ready',
  });
  const headers = { 'x-forwarded-for': '192.0.2.1' };
  await request(`http://127.0.0.1:${other.port(80)}/nothing-here`, { headers, limitMs: 60_000 });
  const logged = await until(
    'the line of the request',
    async () => (await other.logs()).split('\n').filter((line) => line.includes('HTTP/1.1')),
    { accept: (lines) => lines.length > 0 },
  );
  expect(logged).toEqual([
    expect.stringMatching(/^static: 192\.0\.2\.1 "GET \/nothing-here HTTP\/1\.1" 404 \d+$/),
  ]);
});
