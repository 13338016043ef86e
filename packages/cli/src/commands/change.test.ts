import { Project } from '@rollcall/app-file';
import { containerLabels, type Engine, type Spec } from '@rollcall/deploy';
import { engineContainer } from '@rollcall/deploy/testing';
import { VERSION } from '@rollcall/drivers';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import * as executor from '../../../deploy/src/app/execute.ts';
import { runUnlocked } from './test-host.ts';

beforeEach(() => {
  vi.spyOn(Project, 'find').mockResolvedValue(undefined);
  vi.spyOn(executor, 'execute').mockResolvedValue();
});
afterEach(() => void vi.restoreAllMocks());

/** It has no method that changes anything. */
function engineWith(settings: Partial<Spec>): Partial<Engine> {
  const spec = { image: 'redis', env: {}, service: 'db', volumes: { '/data': 'data:/data' }, ...settings };
  const labels = [
    containerLabels('rollcall', {
      node: 'ha',
      role: 'balancer',
      spec: { image: 'rollcall/haproxy', env: {} },
    }),
    containerLabels('rollcall', { node: 'db1', role: 'backend', spec }),
  ];
  return {
    containers: async () => labels.map((each, index) => engineContainer(`node${index}`, { labels: each })),
    imageId: async (name) => (name === 'redis' ? 'sha256:1' : undefined),
    networks: async () => [{ id: 'network', name: 'rollcall', labels: { 'rollcall.cluster': 'rollcall' } }],
    hasRuntime: async () => false,
    runsImage: async () => false,
  };
}

it.each([{ routes: ['tcp:6379'] }, { env: { ROLLCALL_ROUTE: 'tcp:6379' } }])(
  'scaling a database with %j warns once',
  async (settings) => {
    const text = await runUnlocked('scale 2 --service db', engineWith(settings));
    expect(text.match(/Warning: .*/g)).toEqual([expect.stringContaining('which corrupts')]);
    expect(executor.execute).toHaveBeenCalledOnce();
  },
);

it('a dry run marks the risks, and executes nothing', async () => {
  const text = await runUnlocked('scale 2 --service db --dry-run', engineWith({ routes: ['tcp:6379'] }));
  expect(text).toMatch(/:\n {2}scale +db +1 -> 2 nodes\n {2}! 2 containers of db write to data.*\n$/);
  expect(executor.execute).not.toHaveBeenCalled();
});

it('the dry run of an upgrade lists the images instead of obtaining them', async () => {
  const text = await runUnlocked('upgrade --dry-run --allow-downgrade', engineWith({}));
  expect(text).toContain(`install rollcall/haproxy ${VERSION}`);
  expect(text).toMatch(/add the Rollcall runtime to redis.*replace +ha .*replace +db /s);
});
