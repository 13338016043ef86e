import { Project } from '@rollcall/app-file';
import {
  type ContainerHealth,
  type ContainerLife,
  type ContainerState,
  containerLabels,
  type Engine,
  systemClock,
} from '@rollcall/deploy';
import { engineContainer, foundContainer } from '@rollcall/deploy/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import * as polling from '../../../deploy/src/engine/poll-program.ts';
import { HealthWatch } from '../../../deploy/src/verify/readiness/health-watch.ts';
import { report } from '../cli.ts';
import { recordingHost, runUnlocked } from './test-host.ts';

beforeEach(() => void vi.spyOn(Project, 'find').mockResolvedValue(undefined));
afterEach(() => void vi.restoreAllMocks());

const QUOTED = 'no database; run `rollcall up` first';
const COMMANDS = ['ps', 'ps --json', 'why s1', 'why s1 --json'];

function engineWith(state: ContainerState): Partial<Engine> {
  const spec = { image: 'shop', env: {}, service: 'web' };
  const labels = containerLabels('blue', { node: 's1', role: 'backend', spec });
  return {
    containers: async () => [engineContainer('blue-s1', { labels, state })],
    life: async () => ({ state, createdAt: new Date(0), exitCode: 1, restarts: 0 }) as ContainerLife,
    fileSize: async () => 0,
    async *logs() {
      yield QUOTED;
    },
  };
}

it.each(COMMANDS)("`%s` quotes the app's last line unchanged", async (line) => {
  expect(await runUnlocked(`${line} -c blue`, engineWith('exited'))).toContain(`exit code 1: ${QUOTED}`);
});

it.each(COMMANDS)("`%s` quotes a node's problem unchanged", async (line) => {
  const status = { node: 's1', boot: 'b1', role: 'worker', phase: 'running', members: [], problem: QUOTED };
  const roleStatus = { service: 'web', state: 'starting' };
  vi.spyOn(polling, 'pollProgram').mockResolvedValue(JSON.stringify({ ...status, roleStatus }));
  expect(await runUnlocked(`${line} -c blue`, engineWith('running'))).toContain(QUOTED);
});

it("a failed deploy quotes the health check's output and the app's log unchanged", async () => {
  const health = { status: 'unhealthy', command: ['check'], timeoutMs: 60_000 } as ContainerHealth;
  const exec = async () => ({ exitCode: 1, stdout: QUOTED, stderr: '' });
  const engine = { ...engineWith('running'), health: async () => health, exec } as unknown as Engine;
  const watch = await HealthWatch.start([], { engine, clock: systemClock });
  const host = recordingHost();
  await watch.check([foundContainer('s1')]).catch((error) => report(error, ['deploy', '-c', 'blue'], host));
  expect(host.text()).toContain(
    `its health check fails: ${QUOTED}\n  The app's last lines:\n    ${QUOTED}\n`,
  );
});
