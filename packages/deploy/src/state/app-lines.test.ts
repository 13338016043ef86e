import { expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import { foundBalancer, foundContainer } from '../model/test-containers.ts';
import { appLinesSoFar, nodesWithApp } from './app-lines.ts';

const FILES: Record<string, string[]> = { 'id-s1': ['run'], 'id-s2': ['run', 'log/run'], 'id-ha': [] };
const LINES = ['app: {"a":1}\n', 'serf: joined\n', '{"service":"handler"}\n'];

const engine = {
  readBytes: async (id: string, path: string) => {
    return FILES[id]?.some((file) => path === `/opt/rollcall/scandir/app/${file}`) ? Buffer.of() : undefined;
  },
  async *stdout() {
    for (const line of LINES) yield { at: '', bytes: Buffer.from(line) };
  },
} as Partial<Engine> as Engine;

it('an app has stdout for itself, or in a node of the first releases a name before its lines', async () => {
  const nodes = await nodesWithApp([foundBalancer('ha'), foundContainer('s1'), foundContainer('s2')], engine);
  const written = nodes.map(async (node) => {
    const lines = await appLinesSoFar(node, engine);
    return [node.container.node, lines.map(({ bytes }) => bytes.toString())];
  });
  expect(await Promise.all(written)).toEqual([
    ['s1', LINES],
    ['s2', ['{"a":1}\n']],
  ]);
});
