import { Project } from '@rollcall/app-file';
import { type ContainerLife, containerLabels, type Engine, type Spec } from '@rollcall/deploy';
import { engineContainer, plainContainer } from '@rollcall/deploy/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import * as executor from '../../../deploy/src/app/execute.ts';
import * as polling from '../../../deploy/src/engine/poll-program.ts';
import { runUnlocked } from './test-host.ts';

beforeEach(() => void vi.spyOn(Project, 'find').mockResolvedValue(undefined));
afterEach(() => void vi.restoreAllMocks());

const spec = { image: 'shop', env: {}, service: 'web' };
const labels = containerLabels('rollcall', { node: 's1', role: 'backend', spec });
const status = { node: 's1', boot: 'b1', role: 'backend', phase: 'drained', members: [], roleStatus: null };

/** An engine with the drained node s1 and the plain container db1. */
function engineWith(given: Partial<ContainerLife> = {}, settings: Partial<Spec> = {}): Partial<Engine> {
  vi.spyOn(polling, 'pollProgram').mockResolvedValue(JSON.stringify(status));
  const life = {
    state: 'exited',
    createdAt: new Date(0),
    exitCode: 0,
    restarts: 0,
    ...given,
  } as ContainerLife;
  return {
    containers: async () => [
      engineContainer('rollcall-s1', { labels }),
      plainContainer('db1', { state: life.state }, settings),
    ],
    life: async () => life,
    health: async () => undefined,
    fileSize: async () => 0,
  };
}

it.each([
  [{ exitCode: 143 }, 'it was stopped; start it'],
  [{ exitCode: 137 }, 'it exited with exit code 137; start it'],
  [{ exitCode: 128, startError: 'no network' }, 'Docker could not start it: no network; retry'],
])('`ps` and `why` explain how to start a plain container: %j', async (life, problem) => {
  const advice = `${problem} with .*rollcall restart db\``;
  expect(await runUnlocked('ps', engineWith(life))).toMatch(new RegExp(`Problems\n  db1: ${advice}`));
  expect(await runUnlocked('why db1', engineWith(life))).toMatch(new RegExp(`db1 is not running.*${advice}`));
});

it('a completed job is not a problem', async () => {
  expect(await runUnlocked('ps', engineWith({}, { isJob: true }))).toMatch(/db1 +exited \(0\).*\n$/);
});

it('a plain container that runs again is not a problem', async () => {
  const engine = engineWith({ state: 'running', restarts: 1 });
  expect(await runUnlocked('ps', engine)).not.toContain('Problems');
  expect(await runUnlocked('why db1', engine)).toContain('Now: db1 is running as a plain container.');
});

it.each(['drain', 'why'])('`%s` explains how to undo a drain', async (command) => {
  vi.spyOn(executor, 'execute').mockResolvedValue();
  expect(await runUnlocked(`${command} s1`, engineWith())).toContain('rollcall drain s1 --undo`');
});
