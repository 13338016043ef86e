import { expect, it } from 'vitest';
import { hasRuntime } from './image-runtime.ts';

it.each<[string, Parameters<typeof hasRuntime>[0], boolean]>([
  ['made by this workspace', { Labels: { 'rollcall.inputs': '2f50' }, Entrypoint: ['/entry.sh'] }, true],
  ['published, without its label', { Healthcheck: { Test: ['CMD', '/opt/rollcall/healthcheck'] } }, true],
  ['with a health check of its own', { Healthcheck: { Test: ['NONE'] }, Entrypoint: ['/init'] }, true],
  [
    'below all others',
    { Labels: { 'rollcall.inputs': '2f50', 'org.opencontainers.image.title': 'rollcall/os' } },
    false,
  ],
  ['of another origin', { Labels: { a: 'b' }, Entrypoint: ['/docker-entrypoint.sh'] }, false],
  ['without anything', {}, false],
])('an image %s', (_what, config, expected) => {
  expect(hasRuntime(config)).toBe(expected);
});
