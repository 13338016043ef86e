import { Project } from '@rollcall/app-file';
import { containerLabels } from '@rollcall/deploy';
import { engineContainer } from '@rollcall/deploy/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import * as polling from '../../../deploy/src/engine/poll-program.ts';
import { runUnlocked } from './test-host.ts';

beforeEach(() => {
  vi.spyOn(Project, 'find').mockResolvedValue(undefined);
  vi.spyOn(polling, 'pollProgram').mockResolvedValue(undefined);
});
afterEach(() => void vi.restoreAllMocks());

const spec = { image: 'shop', env: {} };
const containers = async () =>
  [
    containerLabels('rollcall', { node: 'ha', role: 'balancer', spec }),
    containerLabels('rollcall', { node: 's1', role: 'backend', spec: { ...spec, service: 'web' } }),
  ].map((labels, index) => engineContainer(`node${index}`, { labels }));

it.each([
  // images/haproxy/rootfs/opt/rollcall/bin/maintenance prints this message.
  ['the limit of twelve services in maintenance mode has been reached', 'First take another service out'],
  ['no such file or directory', 'Older balancers do not support maintenance mode'],
])('explains what to do if a balancer reports: %s', async (problem, advice) => {
  const exec = async () => ({ exitCode: 1, stdout: '', stderr: `${problem}\n` });
  expect(await runUnlocked('maintenance web', { containers, exec })).toContain(
    `ha: ${problem} [NODE_DOWN]\n  ${advice}`,
  );
});
