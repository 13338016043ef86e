import type { RunOptions, RunSettings } from '@rollcall/deploy';
import { expect, it } from 'vitest';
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
    memory: 5,
    cpus: 2,
    networks: ['a', 'db'],
    labels: { team: 'api' },
    secrets: { key: '2' },
  });
});

it('each can be taken off again', () => {
  const off = {
    'volume-rm': ['/data'],
    memory: 0,
    cpus: 0,
    'network-rm': ['db'],
    'label-rm': ['team'],
    'secret-rm': ['key'],
  };
  expect(changedRunSettings(off, undefined, before)).toEqual({});
  expect(() => changedRunSettings({ network: ['a'], 'network-rm': ['a'] }, undefined)).toThrow('both set');
});

it('a capability moves between added and dropped, and a host gets exactly the given addresses', () => {
  const current: RunSettings = { capabilities: { ALL: 'drop', KILL: 'drop' }, hosts: { db: ['10.0.0.1'] } };
  const options = { 'cap-add': ['KILL'], 'add-host': [['db', '10.0.0.2'] as const] };
  expect(changedRunSettings(options, undefined, current)).toEqual({
    capabilities: { ALL: 'drop', KILL: 'add' },
    hosts: { db: ['10.0.0.2'] },
  });
});

it.each<[RunOptions, string]>([
  [{ user: 'app', 'user-rm': true }, 'both set and unset'],
  [{ command: ['sh'], 'command-rm': true }, 'both set and unset'],
  [{ 'cap-add': ['KILL'], 'cap-drop': ['KILL'] }, 'both added and dropped'],
  [{ tmpfs: [['/data', '']] }, 'both a volume and a tmpfs'],
  [{ tmpfs: [['/run/secrets', '']] }, 'would hide'],
])('rejects %j', (options, message) => {
  expect(() => changedRunSettings(options, undefined, before)).toThrow(message);
});
