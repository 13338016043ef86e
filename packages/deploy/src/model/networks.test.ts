import { expect, it } from 'vitest';
import { inheritedNetworks } from './networks.ts';
import { foundBalancer, foundContainer } from './test-containers.ts';

const spec = { image: 'app', env: {}, service: 'web' };
const found = (node: string, networks: string[], more = {}) =>
  foundContainer(node, { networks: ['rollcall', ...networks], spec: { ...spec, ...more } });
const networksOf = (desired: object, ...containers: ReturnType<typeof found>[]) =>
  inheritedNetworks({ node: 's9', role: 'backend', spec, ...desired }, 'rollcall', containers);

it('a node gets the networks that its predecessor was connected to by hand', () => {
  const containers = [found('s1', ['db', 'old'], { networks: ['old'] }), found('s2', [])];
  expect(networksOf({ slot: 'id-s1', spec: { ...spec, networks: ['new'] } }, ...containers)).toEqual(['db']);
  expect(networksOf({ slot: 'id-s2' }, ...containers)).toEqual([]);
});

it('an additional node gets those of the newest', () => {
  const newest = { ...found('s2', ['db']), createdAt: new Date(1) };
  expect(networksOf({}, found('s1', ['old']), newest)).toEqual(['db']);
  expect(networksOf({})).toEqual([]);
});

it('a balancer gets those of the one that had its name, and a sidecar none', () => {
  const balancer = { ...foundBalancer('ha'), networks: ['rollcall', 'edge'] };
  const desired = { node: 'ha', role: 'balancer', spec: { image: 'ha', env: {} } };
  expect(networksOf(desired, balancer)).toEqual(['edge']);
  expect(
    networksOf({ spec: { ...spec, app: { name: 'shop', connected: true } } }, found('s9', ['db'])),
  ).toEqual([]);
});
