import { expect, it } from 'vitest';
import type { ContainerLife } from '../engine/engine.ts';
import { buildHistory } from './history.ts';
import type { ReadStatus } from './node-status.ts';

function at(second: number): Date {
  return new Date(Date.UTC(2026, 0, 1, 3, 0, second));
}

function balancer(node: string, ...entries: { at: string; what: string; cause: string }[]): ReadStatus {
  const nothing = { servers: [], services: [], refused: [], refusedClaims: [] };
  const roleStatus = { ...nothing, stories: { s1: entries } };
  return { node, boot: 'b', role: 'balancer', phase: 'running', members: [], roleStatus };
}

const life: ContainerLife = {
  state: 'exited',
  exitCode: 137,
  outOfMemory: false,
  restarts: 0,
  createdAt: at(0),
  startedAt: at(1),
  endedAt: at(9),
};

function events(balancers: readonly ReadStatus[], lived?: ContainerLife): string[] {
  const statuses = new Map(balancers.map((each) => [each.node, each]));
  const container = lived && { image: 'my-app:1', life: lived };
  return buildHistory('s1', statuses, container).map(({ by, what, cause }) => [by, what, cause].join(' | '));
}

it('sorts the events of balancers and the engine by time', () => {
  const ready = { what: 'ready', cause: 'says that it is ready' };
  const ha = balancer('ha', { at: at(3).toISOString(), ...ready });
  const ha2 = balancer(
    'ha2',
    { at: at(2).toISOString(), ...ready },
    { at: at(10).toISOString(), what: 'suspected', cause: 'does not answer' },
  );
  expect(events([ha, ha2], life)).toEqual([
    'engine | created | from my-app:1',
    'engine | started | ',
    'ha2 | ready | says that it is ready',
    'ha | ready | says that it is ready',
    'engine | ended | exit code 137',
    'ha2 | suspected | does not answer',
  ]);
});

it.each<[string, Partial<ContainerLife>, string[]]>([
  ['ran out of memory', { outOfMemory: true }, ['started | ', 'ended | out of memory']],
  ['runs again', { state: 'running', startedAt: at(12) }, ['ended | the previous run', 'started | ']],
  [
    'was restarted by the engine',
    { state: 'running', startedAt: at(12), restarts: 2 },
    ['ended | the previous run', 'started | by the engine, restart 2'],
  ],
  ['was never started', { state: 'created', startedAt: undefined, endedAt: undefined }, []],
])('has an event when the container %s', (_what, more, lines) => {
  const expected = ['created | from my-app:1', ...lines].map((line) => `engine | ${line}`);
  expect(events([], { ...life, ...more })).toEqual(expected);
});

it('an unknown node has no history', () => {
  expect(events([balancer('ha')])).toEqual([]);
});
