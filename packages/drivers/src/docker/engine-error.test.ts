import { expect, it } from 'vitest';
import { engineError, isNotRunning } from './engine-error.ts';

const host = 'unix:///run/docker.sock';

function rejection(statusCode: number, message: string): Error {
  return Object.assign(new Error(`(HTTP code ${statusCode}) server error - ${message}`), {
    statusCode,
    json: { message },
  });
}

it('distinguishes an engine that is gone from one that rejects', () => {
  const gone = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' });
  expect(engineError(host, 'list its containers', gone)).toMatchObject({
    code: 'ENGINE_ABSENT',
    message: `the engine at ${host} is no longer responding (ECONNREFUSED)`,
    cause: gone,
  });
  expect(engineError(host, 'create the container x', rejection(409, 'name is in use'))).toMatchObject({
    code: 'ENGINE_FAILED',
    message: 'the engine could not create the container x: name is in use',
  });
});

it.each([
  'driver failed programming external connectivity on endpoint x: Bind for 127.0.0.1:8080 failed: port is already allocated',
  'Error starting userland proxy: listen tcp4 127.0.0.1:8080: bind: address already in use',
  'rootlessport listen tcp 127.0.0.1:8080: bind: address already in use',
])('recognises a taken port: %s', (words) => {
  expect(engineError(host, 'start a container', rejection(500, words)).code).toBe('PORT_TAKEN');
});

it('distinguishes a command whose container has exited from one that cannot be run', () => {
  const podman = (cause: string) => Object.assign(rejection(500, 'x'), { json: { cause, message: 'x' } });
  const ended = [rejection(404, 'x'), rejection(409, 'x'), podman('container state improper')];
  expect([...ended, podman('no such exec session')].map(isNotRunning)).toEqual([true, true, true, true]);
  expect(isNotRunning(rejection(500, 'Container 01e505 is not running: Exited (0) 1 second ago'))).toBe(true);
  expect([rejection(500, 'x'), podman('disk full'), new Error('ECONNRESET')].map(isNotRunning)).toEqual([
    ...[false, false, false],
  ]);
});

it('gives advice about an address that the machine no longer has', () => {
  const lost = rejection(500, 'listen tcp4 10.0.0.9:80: bind: cannot assign requested address');
  expect(engineError(host, 'start a container', lost)).toMatchObject({
    code: 'ENGINE_FAILED',
    advice: [expect.stringContaining('--bind')],
  });
});

it('explains the failure of a copy into a container with nested mounts', () => {
  const nested = rejection(500, 'openat site/state.db: read-only file system');
  expect(engineError(host, 'copy a file', nested).advice).toEqual([expect.stringContaining('`:ro`')]);
});
