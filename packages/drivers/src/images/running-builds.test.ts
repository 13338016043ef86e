import type { Engine, FoundContainer } from '@rollcall/deploy';
import { foundContainer, recordedProgress } from '@rollcall/deploy/testing';
import { expect, it } from 'vitest';
import { VERSION } from '../version.ts';
import { notUpgraded } from './not-upgraded.ts';
import { otherBuilds } from './running-builds.ts';

const files: Record<string, string> = {
  old: '{"version":"0.0.1"}',
  new: `{"version":"${VERSION}"}`,
  damaged: '{',
};
const node = (name: string, id: string, more: Partial<FoundContainer> = {}) =>
  foundContainer(name, { id, imageId: id, ...more });

async function remaining(...containers: FoundContainer[]) {
  const partial: Partial<Engine> = {
    readFile: async (id) => files[id],
    finishedImage: async (id) => ({
      id,
      config: { Labels: id === 'early wrap' ? { 'rollcall.wrapped': '[]' } : {} },
    }),
    hasRuntime: async (image) => image !== 'plain',
  };
  const engine = partial as Engine;
  const lines = await notUpgraded(
    await otherBuilds({ engine, containers }, { progress: recordedProgress() }),
    engine,
  );
  return lines.map((line) => ({ ...line, text: String(line.text) }));
}

it('lists what runs another version, and gives advice', async () => {
  expect(
    await remaining(
      node('s1', 'new'),
      node('s2', 'old'),
      node('s3', 'damaged'),
      node('s4', 'old', { state: 'exited' }),
      node('s9', 'old', { isByHand: true }),
    ),
  ).toEqual([
    { text: 's2 (0.0.1): rebuild my-app:1, then run `rollcall upgrade`', isFailure: false },
    { text: 's9 (0.0.1): update my-app:1, then recreate the container', isFailure: false },
    { text: 's3 (unknown version): rebuild my-app:1, then run `rollcall upgrade`', isFailure: false },
  ]);
});

it.each(['rollcall/haproxy', 'plain'])('an old node of %s means that the upgrade failed', async (image) => {
  expect(await remaining(node('s1', 'old', { spec: { image, env: {} } }))).toMatchObject([
    { isFailure: true },
  ]);
});

it('does not trust the version in an image that an earlier CLI wrapped', async () => {
  expect(await remaining(node('s1', 'new', { imageId: 'early wrap' }))).toHaveLength(1);
});

it('reads another node of the image if one does not respond', async () => {
  expect(await remaining(node('s1', 'silent', { imageId: 'new' }), node('s2', 'new'))).toEqual([]);
});
