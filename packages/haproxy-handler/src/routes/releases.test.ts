import { expect, it } from 'vitest';
import type { RegisteredServer } from '../server.ts';
import { serversInDeploy } from './releases.ts';

const server = (name: string, more: Partial<RegisteredServer> = {}): RegisteredServer => ({
  name,
  backend: 'web',
  service: 'web',
  routes: [],
  address: '172.18.0.2',
  port: 3000,
  weight: 100,
  boot: 'a',
  since: 0,
  mode: 'ready',
  cause: 'reports that it is ready',
  release: '1',
  ...more,
});
const drained = { release: '2', mode: 'maint', cause: 'reports that it is draining' } as const;

it.each<[string, Partial<RegisteredServer>, boolean]>([
  ['the same release', {}, false],
  ['another release', { release: '2' }, true],
  ['another release that is drained', drained, true],
  ['another release that is drained and has failed', { ...drained, failedSince: 1 }, false],
  ['a drained release with other settings', { ...drained, settings: 'max-body=1' }, true],
  ['a drained release with another guard', { ...drained, settings: 'allow-from=10.0.0.0/8' }, false],
  ['a drained release with an invalid guard', { ...drained, settings: 'allow-from=nobody' }, false],
  ['another release that is leaving', { ...drained, cause: 'is leaving' }, false],
  ['another release that is unhealthy', { ...drained, cause: 'is failing its health check' }, false],
  ['another service', { release: '2', backend: 'shop' }, false],
])('a node of %s', (_, other, isDeploy) => {
  const names = serversInDeploy([server('s1'), server('s2', other)]).map(({ name }) => name);
  expect(names).toEqual(isDeploy ? ['s1', 's2'] : []);
});

it('includes a drained release that has the current guard', () => {
  const settings = 'allow-from=10.0.0.0/8';
  expect(serversInDeploy([server('s1', { settings }), server('s2', { ...drained, settings })])).toHaveLength(
    2,
  );
});
