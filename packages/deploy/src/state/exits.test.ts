import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import type { FoundContainer } from '../model/container.ts';
import { type Exits, ExitWatch, findFault, parseExits } from './exits.ts';
import type { ReadStatus } from './node-status.ts';

const exit = (second: number, how: string) =>
  `@40000000${(0x6b272b7d + second).toString(16)}11188ffe ${how}\n`;

it.each([
  ['none', '', undefined],
  ['one', exit(0, 'exitcode 3'), { count: 1, how: 'exit code 3' }],
  ['a signal', exit(0, 'exitcode 3') + exit(5, 'signal SIGKILL'), { count: 2, how: 'signal SIGKILL' }],
  [
    'those of long ago, and some in a row',
    [0, 1, 500, 501, 530].map((at) => exit(at, 'exitcode 127')).join(''),
    { count: 3, how: 'exit code 127' },
  ],
])('counts %s', (_what, output, expected) => {
  const exits = parseExits('app', output);
  expect(exits).toEqual(expected && { service: 'app', lastAt: expect.any(Number), ...expected });
});

it('exits during the start do not count once the node is ready', async () => {
  let tally = '';
  let asked = 0;
  const exec = async () => {
    asked += 1;
    return { exitCode: 0, stdout: tally, stderr: '' };
  };
  const watch = new ExitWatch({ exec } as unknown as Engine);
  const container = { id: 'a' } as FoundContainer;
  const seen = async (since: number) => {
    const status = { services: [{ name: 'app', up: true, since }] } as unknown as ReadStatus;
    return (await watch.check(container, status)).map(({ count }) => count);
  };
  expect(await seen(1)).toEqual([]);
  tally += exit(0, 'exitcode 1');
  expect(await seen(2)).toEqual([1]);
  watch.ignorePast(container);
  expect(await seen(2)).toEqual([]);
  tally += exit(4, 'exitcode 1');
  expect(await seen(3)).toEqual([2]);
  expect(asked).toBe(2);
});

const ended = (count: number, how: string, service = 'app'): Exits[] => [{ service, count, how, lastAt: 1 }];
const problem = 'the app is not ready: it listens on localhost only, have it listen on 0.0.0.0';
const status: ReadStatus = {
  node: 's1',
  boot: 'b1',
  role: 'backend',
  phase: 'running',
  members: [],
  roleStatus: null,
  problem,
};

it.each<[string, Parameters<typeof findFault>, string | undefined]>([
  ['ended once, before it served', [undefined, ended(1, 'exit code 1'), false], undefined],
  [
    'ended once, and had served',
    [undefined, ended(1, 'exit code 1'), true],
    'failed: its app exited with exit code 1',
  ],
  [
    'keeps ending',
    [undefined, ended(8, 'signal SIGKILL'), false],
    'failed: its app exited with signal SIGKILL, 8 times',
  ],
  [
    'has no command',
    [undefined, ended(1, 'exit code 127'), false],
    'failed: its app exited with exit code 127',
  ],
  [
    'has another service that fails',
    [undefined, ended(3, 'exit code 1', 'serf'), false],
    'failed: its s6 service serf exited with exit code 1, 3 times',
  ],
  ['listens on localhost only', [status, [], false], `is unreachable: ${problem}`],
  ['is not ready for another reason', [{ ...status, problem: 'GET /: 500' }, [], false], undefined],
])('a node that %s', (_what, question, expected) => {
  expect(findFault(...question)?.what).toBe(expected);
});

it('names an out-of-memory kill, and the option that helps', () => {
  const outOfMemory = { kills: 3, lastAt: '2026-01-31T12:00:00.000Z', limitBytes: 2 ** 27 };
  const killed = { ...status, outOfMemory };
  expect(findFault(killed, ended(3, 'exit code 137'), false)).toEqual({
    code: 'NODE_DOWN',
    what: expect.stringContaining('exit code 137, 3 times; it ran out of memory (limit: 128 MiB)'),
    advice: [expect.stringContaining('--memory')],
  });
});

it('counts the exits since the last long run, for any output of s6-svdt', () => {
  const exit = fc.record({ gap: fc.nat(120), code: fc.nat(255) });
  const property = fc.property(fc.array(exit, { minLength: 1 }), (exits) => {
    let [at, count] = [1_700_000_000, 0];
    const lines = exits.map(({ gap, code }) => {
      at += gap;
      count = gap > 60 ? 1 : count + 1;
      return `@40${at.toString(16).padStart(14, '0')}00000000 exitcode ${code}\n`;
    });
    const how = `exit code ${exits.at(-1)?.code}`;
    expect(parseExits('app', lines.join(''))).toEqual({ service: 'app', count, how, lastAt: at });
  });
  fc.assert(property);
});
