import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { EventHistory } from './event-history.ts';
import type { NodeEvent } from './server-events.ts';

let directory: string;
let path: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'history-'));
  path = join(directory, 'history.json');
});
afterEach(async () => {
  vi.useRealTimers();
  await rm(directory, { recursive: true });
});
const log = { debug() {}, info: vi.fn(), warn() {}, error() {} };
const ready = (node: string): NodeEvent => ({ node, what: 'ready', cause: 'reports that it is ready' });

it('records and logs the events of a node with time and cause', () => {
  vi.useFakeTimers({ now: 1_500, toFake: ['Date'] });
  const history = new EventHistory(path, log);
  history.record(ready('s1'));
  expect(history.all()).toEqual({
    s1: [{ at: '1970-01-01T00:00:01.500Z', what: 'ready', cause: 'reports that it is ready' }],
  });
  expect(log.info).toHaveBeenCalledWith(
    { member: 's1', event: 'ready', cause: 'reports that it is ready' },
    's1 reports that it is ready',
  );
});

it('is continued by a restarted handler', async () => {
  const history = new EventHistory(path, log);
  history.record(ready('s1'));
  await history.save();
  const later = new EventHistory(path, log);
  await later.load();
  later.record({ node: 's1', what: 'gone', cause: 'has left' });
  expect(later.all()['s1']?.map(({ what }) => what)).toEqual(['ready', 'gone']);
});

it.each(['', 'x', '{"s1": 1}'])('starts empty when the file is damaged: %j', async (text) => {
  await writeFile(path, text);
  const history = new EventHistory(path, log);
  await history.load();
  expect(history.all()).toEqual({});
});

it('has a maximum of events and nodes', () => {
  const history = new EventHistory(path, log);
  for (let count = 0; count < 100; count += 1) history.record(ready('s1'));
  expect(history.all()['s1']).toHaveLength(30);
  for (let count = 0; count < 200; count += 1) history.record(ready(`n${count}`));
  expect(Object.keys(history.all())).toHaveLength(200);
  expect(history.all()).not.toHaveProperty('s1');
});
