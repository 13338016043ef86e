import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { closedPorts } from './closed.ts';
import { PortHolderDirectory } from './port-holders.ts';

const HELD = [
  { port: 80, holder: 'web' },
  { port: 1936, holder: 'stats' },
];

test.each([
  ['all holders run', ['web', 'stats'], [], []],
  ["the dashboard's holder is on another host", ['web'], [], []],
  ['a holder has stopped', ['stats'], ['web'], [{ kind: 'port', name: 'web' }]],
  ['the gateway serves the app', ['gateway.http'], [], []],
  ['the link has stopped', ['stats'], [], [{ kind: 'gateway', name: '' }]],
])('reports the closed ports when %s', async (_, running, stopped, closed) => {
  const path = await mkdtemp(join(tmpdir(), 'closed-'));
  onTestFinished(() => rm(path, { recursive: true }));
  for (const name of stopped) await writeFile(join(path, name), '');
  for (const name of running) {
    const holder = createServer((socket) => socket.end()).listen(join(path, name));
    onTestFinished(() => void holder.close());
    await once(holder, 'listening');
  }
  const directory = new PortHolderDirectory(path, HELD, 80);
  await directory.read();
  expect(await closedPorts(directory)).toEqual(closed);
});
