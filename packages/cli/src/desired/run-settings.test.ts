import { expect, it } from 'vitest';
import type { RunSettings } from '../cluster/run-settings.ts';
import { changedRunSettings } from './run-settings.ts';

const before: RunSettings = {
  volumes: { '/data': 'data:/data' },
  memory: 1e9,
  cpus: 2,
  networks: ['db'],
  labels: { team: 'shop' },
  secrets: { key: '1' },
};

it('everything without an option stays as it is', () => {
  expect(changedRunSettings({}, undefined, before)).toEqual(before);
  expect(changedRunSettings({}, undefined)).toEqual({});
});

it('what is set is added, or replaces what has its name, in any order', () => {
  const set = { volume: ['new:/data', '/cache'], network: ['a', 'db'], label: { team: 'api' }, memory: 5 };
  expect(changedRunSettings(set, { key: '2' }, before)).toEqual({
    volumes: { '/cache': '/cache', '/data': 'new:/data' },
    ...{ memory: 5, cpus: 2, networks: ['a', 'db'], labels: { team: 'api' }, secrets: { key: '2' } },
  });
});

it('each can be taken off again', () => {
  const off = {
    ...{ 'volume-rm': ['/data'], memory: 0, cpus: 0, 'network-rm': ['db'] },
    ...{ 'label-rm': ['team'], 'secret-rm': ['key'] },
  };
  expect(changedRunSettings(off, undefined, before)).toEqual({});
  expect(() => changedRunSettings({ network: ['a'], 'network-rm': ['a'] }, undefined)).toThrow('both set');
});
