import { expect, it } from 'vitest';
import type { Engine } from '../../engine/engine.ts';
import { History } from './history.ts';

function read(files: Record<string, string>, existing: string[] = []) {
  const volumes = {
    readFiles: async () => new Map(Object.entries(files)),
    exists: async (name: string) => existing.includes(name),
  };
  return History.read({ name: 'shop', engine: { volumes } as unknown as Engine });
}

const release = (more: object) =>
  JSON.stringify({ createdAt: '', changes: [], services: [], secrets: {}, ...more });

it('opens a history from Rollcall 0.1, and finds the last release with a commit', async () => {
  const history = await read({
    '0.json': release({ number: 1, commit: 'abc1234' }),
    '1.json': release({ number: 2, previous: 1 }),
  });
  expect(history).toMatchObject({
    app: { isProtected: false },
    current: { number: 2 },
    lastFromFile: { number: 1 },
  });
});

it.each(['', '{"isProt', '{}'])('protects an app whose record is %j', async (text) => {
  expect((await read({ 'app.json': text })).app.isProtected).toBe(true);
});

it('guards a removed app only while its data exists', async () => {
  const left = [{ service: 'db', type: 'volume', source: 'data', path: '/db', isWritable: true }];
  const files = { 'app.json': JSON.stringify({ isProtected: true, left }) };
  expect((await read(files, ['data'])).app).toEqual({ isProtected: true, left });
  expect((await read(files)).app).toEqual({ isProtected: false });
});
