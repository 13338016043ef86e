import { expect, it } from 'vitest';
import type { Engine, ExecResult } from '../engine/engine.ts';
import { containerLabels } from '../model/labels.ts';
import { engineContainer } from '../model/test-containers.ts';
import { recordedProgress } from '../support/test-progress.ts';
import { forgetService } from './forget-service.ts';

const ha = engineContainer('rollcall-ha', {
  labels: containerLabels('rollcall', { node: 'ha', role: 'balancer', spec: { image: 'x', env: {} } }),
});

/** A cluster whose balancer shows the service shop until it was asked a number of times to forget it. */
function engineOf(commands: string[], result: Partial<ExecResult>, showsFor: number): Engine {
  const status = () => ({
    node: 'ha',
    boot: 'b',
    role: 'balancer',
    phase: 'running',
    members: [],
    roleStatus: {
      servers: [],
      refused: [],
      refusedClaims: [],
      stories: {},
      services: commands.length < showsFor ? [{ service: 'shop', routes: ['/shop'] }] : [],
    },
  });
  return {
    containers: async () => [ha],
    openExec: async () => undefined,
    exec: async (_id, [command = '', argument = '']) => {
      if (command.endsWith('/cat')) return { exitCode: 0, stderr: '', stdout: JSON.stringify(status()) };
      commands.push(`${command} ${argument}`);
      return { exitCode: 0, stdout: '', stderr: '', ...result };
    },
  } as Partial<Engine> as Engine;
}

/** Every pause takes a minute of this clock's time. */
let now = 0;
const clock = {
  now: () => now,
  sleep: async () => {
    now += 60_000;
  },
};
const context = {
  name: 'rollcall',
  clock,
  progress: recordedProgress(),
  signal: new AbortController().signal,
};

it('asks a balancer until it does not show the service any more', async () => {
  const commands: string[] = [];
  await forgetService('shop', { ...context, engine: engineOf(commands, {}, 2) });
  expect(commands).toEqual([
    '/opt/rollcall/bin/forget-service shop',
    '/opt/rollcall/bin/forget-service shop',
  ]);
});

it.each([126, 127])(
  'accepts a balancer of a release without that command (exit code %d)',
  async (exitCode) => {
    await forgetService('shop', {
      ...context,
      engine: engineOf([], { exitCode, stderr: 'no such file' }, 1),
    });
  },
);

it.each([
  [{ exitCode: 1, stderr: 'the disk is full\n' }, 0, 'ha did not release the routes: the disk is full'],
  [{}, 9, 'Check `rollcall logs ha`, then try again.'],
])('names a balancer that keeps the service, and why: %j', async (result, showsFor, advice) => {
  await expect(
    forgetService('shop', { ...context, engine: engineOf([], result, showsFor) }),
  ).rejects.toMatchObject({ code: 'SERVICE_KEPT', advice: expect.arrayContaining([advice]) });
});
