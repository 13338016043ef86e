import { commandOf, exposedPorts, type ImageConfig } from '@rollcall/deploy';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createRecipe } from './wrap-recipe.ts';

const recipe = (config: ImageConfig, port?: number) =>
  createRecipe({ id: 'shop:2', config }, 'rollcall/runtime', port);
const fileIn = (config: ImageConfig, path: string) => recipe(config).files.get(`app/opt/rollcall/${path}`);

it('what starts an app is what a container of the image would run', () => {
  expect(commandOf({ Entrypoint: ['tini', '--'], Cmd: ['gunicorn', 'app:app'] })).toEqual([
    ...['tini', '--', 'gunicorn', 'app:app'],
  ]);
  expect(commandOf({ Entrypoint: null, Cmd: ['/bin/sh', '-c', 'exec "$APP"\n'] })).toHaveLength(3);
  expect(commandOf({})).toEqual([]);
});

it('ports are those of TCP, the lowest first', () => {
  expect(exposedPorts({ ExposedPorts: { '8443/tcp': {}, '53/udp': {}, '8080': {}, '443/tcp': {} } })).toEqual(
    [443, 8080, 8443],
  );
});

describe('the recipe of an image that makes nodes', () => {
  it('keeps each word of the command as it is', () => {
    expect(fileIn({ Cmd: ['sh', '-c', 'echo "a  b"\n', ''] }, 'app/command')).toBe(
      'sh\0-c\0echo "a  b"\n\0\0',
    );
  });

  it('specifies the port if it is known', () => {
    expect(recipe({ Cmd: ['x'] }, 8000).dockerfile).toContain('\nENV ROLLCALL_PORT=8000\n');
    expect(recipe({ Cmd: ['x'] }).dockerfile).not.toContain('ROLLCALL_PORT');
  });

  it('runs nothing, as an image need not have anything that could', () => {
    expect(recipe({ Cmd: ['x'] }).dockerfile).not.toMatch(/^(RUN|USER|SHELL)/m);
  });

  it.each([
    ['SIGQUIT', 'SIGQUIT'],
    ['quit', 'SIGQUIT'],
    ['3', '3'],
    ['SIGRTMIN+3', '37'],
    ['RTMAX-2', '62'],
  ])('hands the stop signal %s to the app as %s', (given, signal) => {
    expect(fileIn({ StopSignal: given }, 'scandir/app/down-signal')).toBe(`${signal}\n`);
  });

  it('leaves the usual stop signal to the runtime', () => {
    expect(fileIn({}, 'scandir/app/down-signal')).toBeUndefined();
  });

  it("keeps the image's health check, with Docker's defaults for omitted options", () => {
    const health = (config: ImageConfig) => JSON.parse(fileIn(config, 'app/health.json') ?? 'null');
    expect(health({ Healthcheck: { Test: ['CMD', '/health'], Interval: 5e9 } })).toEqual({
      command: ['/health'],
      intervalMs: 5_000,
      timeoutMs: 30_000,
      retries: 3,
    });
    expect(health({ Healthcheck: { Test: ['CMD-SHELL', 'curl -f localhost || exit 1'] } }).command).toEqual([
      ...['/bin/sh', '-c', 'curl -f localhost || exit 1'],
    ]);
    expect(health({ Healthcheck: { Test: ['NONE'] } })).toBeNull();
    expect(health({})).toBeNull();
  });
});

it('translates every spelling of a stop signal for s6', () => {
  const signal = fc.oneof(
    fc.constantFrom('TERM', 'QUIT', 'USR1', 'WINCH').map((name) => [name, `SIG${name}`]),
    fc.nat(15).map((offset) => [`RTMIN+${offset}`, `${34 + offset}`]),
    fc.nat(14).map((offset) => [`RTMAX-${offset}`, `${64 - offset}`]),
  );
  const property = fc.property(
    signal,
    fc.constantFrom('', 'SIG'),
    fc.boolean(),
    ([name, expected], prefix, isLower) => {
      const StopSignal = isLower ? `${prefix}${name}`.toLowerCase() : `${prefix}${name}`;
      expect(fileIn({ Cmd: ['x'], StopSignal }, 'scandir/app/down-signal')).toBe(`${expected}\n`);
    },
  );
  fc.assert(property);
});
