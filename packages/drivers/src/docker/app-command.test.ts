import type { ImageConfig, Spec } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { commandVariables, dropsCmd, requireOneCommand } from './app-command.ts';

const webapp = { Entrypoint: ['/init'] };
const wrappedEarlier = { Entrypoint: ['/opt/rollcall/init'], Labels: { 'rollcall.wrapped': '[]' } };
const wrapped = {
  ...wrappedEarlier,
  Labels: { ...wrappedEarlier.Labels, 'rollcall.entrypoint': encodeURIComponent('["npm","run"]') },
};

it.each<[string, Partial<Spec>, ImageConfig, string | undefined, 'off'?]>([
  ['nothing is given', {}, wrapped, undefined],
  ['a command follows the ENTRYPOINT', { command: ['test'] }, wrapped, 'npm run test'],
  ['an entrypoint discards the CMD', { entrypoint: 'node' }, wrapped, 'node', 'off'],
  ['the entrypoint is cleared', { entrypoint: '', command: ['sh'] }, wrapped, 'sh', 'off'],
  [
    'an entrypoint precedes the variable',
    { entrypoint: 'a', env: { ROLLCALL_COMMAND: '"b"' } },
    webapp,
    'a "b"',
  ],
  ['an earlier runtime gets no new variable', { entrypoint: 'a', command: ['b'] }, wrappedEarlier, 'a b'],
  ['a node image has a CMD', {}, { ...webapp, Cmd: ['node', 'a b'] }, 'node a\\ b'],
  [
    'the variable names the app instead of that CMD',
    { env: { ROLLCALL_COMMAND: 'x' } },
    { ...webapp, Cmd: ['y'] },
    undefined,
  ],
  ['that CMD starts the node', {}, { ...webapp, Cmd: ['sh', '-c', 'setup && exec /init'] }, undefined],
  ['the CMD is for a custom ENTRYPOINT', {}, { Entrypoint: ['/setup'], Cmd: ['serve'] }, undefined],
])('%s', (_, spec, image, line, entrypoint?) => {
  expect(commandVariables({ image: 'x', env: {}, ...spec }, image)).toEqual({
    ROLLCALL_COMMAND: line,
    ROLLCALL_ENTRYPOINT: entrypoint,
  });
});

it('keeps a CMD that may be a setup script, unless a command replaces it', () => {
  const image = { ...webapp, Cmd: ['/setup.sh'] };
  const withApp = { ...image, Env: ['ROLLCALL_COMMAND=node server.js'] };
  expect(dropsCmd({ env: {} }, image)).toBe(true);
  expect(dropsCmd({ env: { ROLLCALL_COMMAND: 'x' } }, image)).toBe(false);
  expect(dropsCmd({ env: {} }, withApp)).toBe(false);
  expect(commandVariables({ image: 'x', env: {} }, withApp)).toEqual({});
  expect(dropsCmd({ env: {}, command: ['x'] }, withApp)).toBe(true);
});

it('rejects a command where the ENTRYPOINT is unknown', () => {
  expect(() => commandVariables({ image: 'x', env: {}, command: ['a'] }, wrappedEarlier)).toThrow(
    'earlier version',
  );
});

it('a service has exactly one command', () => {
  expect(() => requireOneCommand({ env: { ROLLCALL_COMMAND: 'a' }, command: ['b'] })).toThrow('two commands');
  expect(() => requireOneCommand({ env: {}, entrypoint: '' })).toThrow('needs a command');
  expect(() => requireOneCommand({ env: { ROLLCALL_COMMAND: 'a' }, entrypoint: '' })).not.toThrow();
});
