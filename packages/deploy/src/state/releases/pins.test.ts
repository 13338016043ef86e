import { expect, it } from 'vitest';
import type { Engine } from '../../engine/engine.ts';
import { CliError } from '../../model/errors.ts';
import { pinLabels, pinName } from '../../model/pins.ts';
import { releaseName } from '../../model/release-name.ts';
import { engineContainer, foundContainer } from '../../model/test-containers.ts';
import { recordedProgress } from '../../support/test-progress.ts';
import { pinReleases } from './pins.ts';
import type { Release } from './release.ts';

const image = (number: number) => releaseName('shop', String(number).repeat(12));
const spec = (release: number) => ({ image: image(release), env: {}, release });
const releases = [5, 4, 3, 2, 1].map(
  (number): Release => ({
    number,
    previous: number - 1,
    createdAt: '',
    changes: [],
    secrets: {},
    services: [{ service: 'web', role: 'backend', count: 1, spec: spec(number), image: image(number) }],
  }),
);

function pin(number: number, cluster = 'shop', imageId = `v${number}`) {
  const own = { image: image(number), imageId };
  return engineContainer(pinName(cluster, own), { id: imageId, imageId, labels: pinLabels(cluster, own) });
}

/** Returns the requests and warnings. Only the image of release 2 still has its tag. */
async function pinning(current: number, all: ReturnType<typeof pin>[], overrides: Partial<Engine> = {}) {
  const progress = recordedProgress();
  const engine: Partial<Engine> = {
    reserve: async (_name, _labels, imageId) => void progress.note(`pin ${imageId}`),
    remove: async (id) => progress.note(`unpin ${id}`),
    async images() {
      progress.note('list');
      return [{ id: 'v2', names: [image(2)], labels: {}, createdAt: new Date(0) }];
    },
    ...overrides,
  };
  const find = (wanted?: number) => releases.find(({ number }) => number === wanted);
  const containers = ['s1', 's2'].map((node) =>
    foundContainer(node, { spec: spec(current), imageId: `v${current}` }),
  );
  const cluster = { name: 'shop', engine: engine as Engine, containers, all };
  await pinReleases(cluster, { releases, find, current: find(current) }, progress);
  return progress.lines;
}

it('pins a new release, and unpins the fourth of its own cluster only', async () => {
  expect(await pinning(5, [pin(4), pin(3), pin(2), pin(1, 'staging')])).toEqual(['pin v5', 'unpin v2']);
});

it('makes no request if nothing has changed, and one if an image is gone for good', async () => {
  expect(await pinning(5, [pin(5), pin(4), pin(3)])).toEqual([]);
  expect(await pinning(5, [pin(5)])).toEqual(['list']);
});

it('pins further back after a rollback, and keeps the newest release', async () => {
  expect(await pinning(4, [pin(5), pin(4), pin(3)])).toEqual(['list', 'pin v2']);
});

it('moves a pin to the image of an upgrade', async () => {
  expect(await pinning(5, [pin(5, 'shop', 'old'), pin(4), pin(3)])).toEqual(['pin v5', 'unpin old']);
});

it('warns and keeps the other pins if one fails', async () => {
  const reserve = () => Promise.reject(new CliError('ENGINE_FAILED', 'no space left'));
  expect(await pinning(5, [pin(4), pin(3), pin(2)], { reserve })).toEqual([
    expect.stringMatching(/^Warning: could not protect.*no space left$/),
  ]);
});
