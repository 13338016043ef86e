import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { PageServer } from './page-server.ts';

const directory = await mkdtemp(join(tmpdir(), 'page-'));
await writeFile(join(directory, 'index.html'), '<h1>here</h1>');
const socketPath = join(directory, 'page.sock');
const log = { debug() {}, info() {}, warn() {}, error() {} };
const pages = {
  state: () => ({ node: 'ha' }),
  metrics: () => 'up 1\n',
  monitor: async () => null,
  rates: () => ({}),
  responses: (services: readonly string[]) => services,
};
const server = await PageServer.listen(socketPath, directory, pages, log);
afterAll(async () => {
  server.close();
  await rm(directory, { recursive: true });
});

const get = (target: string) =>
  new Promise<string>((resolve, reject) => {
    const socket = connect(socketPath);
    let text = '';
    socket.on('data', (chunk) => {
      text += chunk;
    });
    socket.on('error', reject).on('close', () => resolve(text));
    socket.write(`GET ${target} HTTP/1.1\r\nhost: ha\r\nconnection: close\r\n\r\n`);
  });

it('has the page, what it shows, and metrics', async () => {
  expect(await get('/rollcall/?a=b')).toMatch(/^HTTP\/1\.1 200 .*script-src 'self'.*<h1>here<\/h1>$/s);
  expect(await get('/rollcall/state')).toContain('{"node":"ha"}');
  expect(await get('/metrics/rollcall')).toContain('up 1');
  expect(await get('/responses/web,shop')).toContain('["web","shop"]');
});

it('responds with 404 to any other request', async () => {
  for (const target of [
    '/rollcall/../../etc/passwd',
    'http://a:99999/rollcall',
    '//',
    '/rollcall/../responses/web',
    '/rollcall/constructor',
  ]) {
    expect(await get(target)).toMatch(/^HTTP\/1\.1 404 /);
  }
});
