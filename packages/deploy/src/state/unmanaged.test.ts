import { expect, it } from 'vitest';
import { displayName } from '../model/container.ts';
import { engineContainer, foundContainer } from '../model/test-containers.ts';
import { unmanagedCandidates } from './unmanaged.ts';

const inNetwork = engineContainer('in-network', { networks: ['shop'] });
const inProject = engineContainer('in-project', {
  labels: {
    'com.docker.compose.oneoff': 'False',
    'com.docker.compose.project': 'shop',
    'com.docker.compose.service': 'web',
  },
  networks: ['front'],
});
const besideProject = engineContainer('beside-project', { networks: ['shop_default'] });
const own = engineContainer('shop-s1', { networks: ['shop'], labels: { 'rollcall.cluster': 'shop' } });
const elsewhere = engineContainer('elsewhere');
const all = [inNetwork, inProject, besideProject, own, elsewhere];

it('finds what runs in the network of a cluster, and in a project of Compose', () => {
  expect(unmanagedCandidates({ name: 'shop', containers: [], all })).toEqual([
    inNetwork,
    inProject,
    besideProject,
  ]);
});

it('leaves a project of Compose alone that has the name of a cluster', () => {
  expect(unmanagedCandidates({ name: 'shop', containers: [foundContainer('s1')], all })).toEqual([inNetwork]);
});

it('leaves the apps of sidecars alone', () => {
  const app = { name: 'in-network', connected: true };
  const sidecar = foundContainer('in-network', { spec: { image: 'rollcall/sidecar', env: {}, app } });
  expect(unmanagedCandidates({ name: 'shop', containers: [sidecar], all })).toEqual([]);
});

it('names a node by its container where it has only an ID for its name', () => {
  const id = '65ee7f0b9d90c1f0';
  expect(displayName({ node: '65ee7f0b9d90', id, name: 'shop-web-1' })).toBe('shop-web-1');
  expect(displayName({ node: '65', id, name: 'shop-web-1' })).toBe('65');
});
