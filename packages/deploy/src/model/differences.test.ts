import { expect, it } from 'vitest';
import type { Spec } from './container.ts';
import { differences } from './differences.ts';

const published = { bind: '127.0.0.1', http: 8080, stats: 1936, statsBind: '127.0.0.1' };

function compare(before: Partial<Spec>, after: Partial<Spec>): string[] {
  const container = (spec: Partial<Spec>) => ({ spec: { image: 'app', env: {}, ...spec }, imageId: '' });
  return differences(container(before), container(after));
}

it.each([
  [{ http: 80, https: 443 }, 'ports: http 8080 -> 80, https none -> 443'],
  [{ bind: '0.0.0.0' }, 'ports: bind 127.0.0.1 -> 0.0.0.0'],
  [{ tcp: { 5432: 5433 } }, 'ports: tcp:5432 none -> 5433'],
])('shows the old and new ports for %j', (change, text) => {
  const changed = { ...published, ...change };
  expect(compare({ published }, { published: changed })).toEqual([text]);
  expect(compare({ sharedPorts: published }, { sharedPorts: changed })).toEqual([`shared ${text}`]);
});

it('treats an empty map like a missing one, because `upgrade` drops it', () => {
  expect(compare({ hosts: {} }, { volumes: {} })).toEqual([]);
  expect(compare({}, { command: [] })).toEqual(['command']);
});

it('names a changed variable without its values', () => {
  expect(compare({ env: { TOKEN: 'old' } }, { env: { TOKEN: 'new' } })).toEqual(['environment: TOKEN']);
});

it('shows only what changes in a long list of routes', () => {
  const routes = Array.from({ length: 1500 }, (_, index) => `/${index}`);
  expect(compare({ routes }, { routes: [...routes.slice(7), '/new'] })).toEqual([
    'routes added: /new; routes removed: /0, /1, /2, /3, /4 and 2 more',
  ]);
  expect(compare({ routes }, { routes: routes.toReversed() })).toEqual(['routes reordered']);
});

it('keeps a container of a version that did not record the arguments of its entrypoint', () => {
  const recorded = { extras: { entrypointArguments: ['--'] } };
  expect(compare({}, recorded)).toEqual([]);
  expect(compare(recorded, {})).toEqual(['entrypoint arguments']);
});

it('names settings and schedules instead of their variables', () => {
  const node = (size: string, ROLLCALL_SCHEDULE: string) => ({
    imageId: 'a',
    spec: { image: 'a', env: { ROLLCALL_SET: `timeout=5\nmax-body=${size}`, ROLLCALL_SCHEDULE } },
  });
  expect(differences(node('1MB', '@daily'), node('2MB', '@hourly'))).toEqual([
    'settings: max-body',
    'schedule @daily -> @hourly',
  ]);
});
