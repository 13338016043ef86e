import { CliError, type Engine } from '@rollcall/deploy';
import { foundContainer, recordedProgress } from '@rollcall/deploy/testing';
import { expect, it } from 'vitest';
import { upgradedCluster } from './upgraded.ts';

it('a service whose image is gone does not keep the others from being upgraded', async () => {
  const engine: Partial<Engine> = {
    finishedImage: async () => undefined,
    hasRuntime: async () => true,
    imageId: async (name) => (name === 'shop' ? 'new' : undefined),
    pullImage: () => Promise.reject(new CliError('ENGINE_FAILED', 'not found')),
  };
  const containers = ['gone', 'shop'].map((service) =>
    foundContainer(`${service}1`, { service, spec: { image: service, service, env: {} } }),
  );
  const progress = recordedProgress();
  const { workloads } = await upgradedCluster(
    { name: 'app', engine: engine as Engine, containers },
    {},
    { progress },
  );
  expect(workloads).toMatchObject([{ service: 'shop', imageId: 'new' }]);
  expect(progress.lines.join('')).toContain('gone is skipped');
});
