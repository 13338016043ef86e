import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Spec } from './container.ts';
import { clusterContainers, clusterNames, containerLabels, specInLabels } from './labels.ts';
import { engineContainer } from './test-containers.ts';

const container = (labels: Record<string, string>) => engineContainer('x', { labels });

const spec: Spec = {
  image: 'web:1',
  env: { A: '1' },
  published: { bind: '127.0.0.1', http: 8080, stats: 1936 },
};

it('reads from the labels what a container was made from', () => {
  const desired = { node: 's1', role: 'backend', spec, slot: 'id', isPlaceholder: true } as const;
  const labelled = container(containerLabels('blue', desired));
  expect(labelled.labels).toMatchObject({ 'rollcall.place': 'id', 'rollcall.memory': 'true' });
  expect(clusterContainers('blue', [labelled])).toMatchObject([desired]);
  expect(clusterContainers('rollcall', [labelled])).toEqual([]);
  expect(clusterNames([labelled, container({}), labelled])).toEqual(['blue']);
});

it('reads the service of a node, and its routes', () => {
  const shop: Spec = { image: 'shop:1', env: {}, service: 'shop', routes: ['/shop', 'shop.example'] };
  const labels = containerLabels('c', { node: 'shop1', role: 'backend', spec: shop });
  expect(labels).toMatchObject({ 'rollcall.service': 'shop' });
  expect(clusterContainers('c', [container(labels)])).toMatchObject([{ service: 'shop', spec: shop }]);
});

it('sorts balancers first, each kind by number', () => {
  const all = [
    container(containerLabels('c', { node: 's10', role: 'backend', spec })),
    container(containerLabels('c', { node: 'ha2', role: 'balancer', spec })),
    container(containerLabels('c', { node: 's2', role: 'backend', spec })),
    container(containerLabels('c', { node: 'ha', role: 'balancer', spec })),
  ];
  expect(clusterContainers('c', all).map(({ node }) => node)).toEqual(['ha', 'ha2', 's2', 's10']);
});

it.each([
  '{',
  'null',
  '{"image":"x"}',
  '{"image":"x","env":{"A":1}}',
  '{"image":"x","env":{},"published":{}}',
])('a spec that cannot be read (%s) leaves the container in its cluster', (text) => {
  const labels = { ...containerLabels('c', { node: 's1', role: 'backend', spec }), 'rollcall.spec': text };
  expect(clusterContainers('c', [container(labels)])).toMatchObject([{ node: 's1', spec: undefined }]);
});

it('a spec survives a round trip through its label, and a truncated label is unreadable', () => {
  const env = fc.dictionary(fc.stringMatching(/^[A-Z_]{1,8}$/), fc.string());
  const specs = fc.record(
    { image: fc.string(), env, routes: fc.array(fc.string()), release: fc.nat() },
    { requiredKeys: ['image', 'env'] },
  );
  const property = fc.property(specs, (spec) => {
    expect(specInLabels(containerLabels('shop', { node: 's1', role: 'backend', spec }))).toEqual(spec);
    expect(specInLabels({ 'rollcall.spec': JSON.stringify(spec).slice(0, -1) })).toBeUndefined();
  });
  fc.assert(property);
});
