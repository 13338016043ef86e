import { expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import type { FoundContainer } from '../model/container.ts';
import { foundContainer } from '../model/test-containers.ts';
import { versionNotes } from './versions.ts';

const manifests: Record<string, string> = { old: '{"version":"0.0.1"}', new: '{"version":"1.0.0"}' };
const engine: Partial<Engine> = { readFile: async (id) => manifests[id] };

it('lists what runs another version, and gives advice', async () => {
  const node = (name: string, id: string, more: Partial<FoundContainer> = {}) =>
    foundContainer(name, { id, ...more });
  const containers = [
    node('s1', 'new'),
    node('s2', 'old'),
    node('s3', 'damaged'),
    node('s4', 'old', { state: 'exited' }),
    node('s9', 'old', { isByHand: true }),
  ];
  expect(await versionNotes({ engine: engine as Engine, containers }, '1.0.0')).toEqual([
    's2 (0.0.1), s3 (unknown version): rebuild my-app:1, then run `rollcall upgrade`',
    's9 (0.0.1): pull or rebuild my-app:1, then recreate the container',
  ]);
});
