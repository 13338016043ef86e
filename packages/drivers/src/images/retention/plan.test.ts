import { keptName, type ListedImage, parseKeptName, wrapLabels } from '@rollcall/deploy';
import { engineContainer } from '@rollcall/deploy/testing';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { planRetention } from './plan.ts';

const id = (version: number) => `sha256:${String(version).padStart(12, '0')}ffff`;
const kept = (version: number, cluster = 'shop') => keptName(cluster, id(version));
const node = (version: number, cluster = 'shop') =>
  engineContainer(`${cluster}-${version}`, { imageId: id(version), labels: { 'rollcall.cluster': cluster } });

function image(version: number, ...names: string[]): ListedImage {
  return { id: id(version), names, labels: {}, createdAt: new Date(version) };
}

/** A version that the cluster has run. */
function wrapped(version: number, { isAutomatic = true, names = [] as string[] } = {}): ListedImage {
  const tag = `app:${version}-node`;
  const origin = { finishedId: '', runtimeId: '', dockerfile: '', source: '', content: '', inputs: '' };
  return {
    ...image(version, tag, kept(version), ...names),
    labels: wrapLabels({ hasLocalRuntime: true, ...origin, tag, isAutomatic }),
  };
}

function plan(images: readonly ListedImage[], ...containers: ReturnType<typeof node>[]) {
  const ids = images.filter(({ labels }) => 'rollcall.wrapped' in labels).map((each) => each.id);
  return planRetention('shop', images, new Set(ids), containers);
}

const recent = [wrapped(7), wrapped(8), wrapped(9)];

it('keeps the wrapped images of the current release and of two earlier ones', () => {
  expect(plan([wrapped(1), ...recent], node(9))).toEqual({ keep: [], remove: ['app:1-node', kept(1)] });
});

it.each<[string, ListedImage, ReturnType<typeof node>[]]>([
  ['the user built', image(1, 'app:1', kept(1)), []],
  ['`rollcall wrap` made', wrapped(1, { isAutomatic: false }), []],
  ['the user has tagged', wrapped(1, { names: ['app:stable'] }), []],
  ['another cluster keeps', wrapped(1, { names: [kept(1, 'other')] }), []],
  ['another container runs', wrapped(1), [engineContainer('own', { imageId: id(1) })]],
])('only releases an old image that %s', (_, old, others) => {
  expect(plan([old, ...recent], node(9), ...others).remove).toEqual([kept(1)]);
});

it('removes dangling images only if they are wrapped and unused', () => {
  const dangling = [image(1), { ...wrapped(2), names: [] }, { ...wrapped(3), names: [] }];
  expect(plan(dangling, node(3, 'other')).remove).toEqual([id(2)]);
});

it('keeps a wrapped image that was pulled by digest, although it has no tag', () => {
  expect(plan([{ ...wrapped(1), names: [], hasDigest: true }]).remove).toEqual([]);
});

it('keeps the tagged images of containers that an earlier version created', () => {
  expect(plan([image(1, 'app:1'), image(2)], node(1), node(2))).toEqual({ keep: [id(1)], remove: [] });
});

it('keeps a recovered image while containers of the deleted one exist', () => {
  expect(plan([image(2, kept(1))], node(1)).remove).toEqual([]);
  expect(plan([image(2, kept(1))], node(3)).remove).toEqual([kept(1)]);
});

it('releases everything when the cluster is gone, and leaves the newest wrapped images their names', () => {
  expect(plan(recent).remove).toEqual(['app:7-node', kept(7), kept(8), kept(9)]);
});

it('reads back the name that keeps an image, also as Podman lists it', () => {
  const cluster = fc.stringMatching(/^[A-Za-z0-9][A-Za-z0-9_.-]{0,39}$/);
  const registry = fc.constantFrom('', 'localhost/', 'docker.io/');
  const property = fc.property(
    cluster,
    registry,
    fc.stringMatching(/^[0-9a-f]{64}$/),
    (name, prefix, hex) => {
      const parsed = parseKeptName(prefix + keptName(name, `sha256:${hex}`));
      expect(parsed).toEqual({ cluster: name, shortId: hex.slice(0, 12) });
    },
  );
  fc.assert(property);
});
