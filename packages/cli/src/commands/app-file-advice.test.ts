import { Project } from '@rollcall/app-file';
import { containerLabels } from '@rollcall/deploy';
import { engineContainer } from '@rollcall/deploy/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import * as executor from '../../../deploy/src/app/execute.ts';
import { runUnlocked } from './test-host.ts';

const read = vi.fn(async () => ({ document: { name: 'shop', services: { web: {}, redis: {} } } }));

beforeEach(() => {
  read.mockClear();
  vi.spyOn(Project, 'find').mockResolvedValue({ read, reject: () => undefined } as unknown as Project);
});
afterEach(() => void vi.restoreAllMocks());

it.each(['ps', 'logs', 'rollback'])(
  '`%s` suggests the command that starts a missing cluster',
  async (name) => {
    expect(await runUnlocked(`${name} --file staging.yaml`)).toContain(
      'rollcall deploy --file staging.yaml`',
    );
    vi.mocked(Project.find).mockResolvedValue(undefined);
    expect(await runUnlocked(`${name} -c blue`)).toContain('rollcall up --cluster blue`');
  },
);

it('`deploy` rejects a service in place of an image, and reads the file once', async () => {
  expect(await runUnlocked('deploy web')).toMatch(
    /"web" is a service in the Compose file.*rollcall deploy`/s,
  );
  expect(read).toHaveBeenCalledOnce();
});

it.each([
  ['deploy redis', 'sha256:1'],
  ['deploy redis --service web', 'sha256:1'],
  ['deploy web --service web', undefined],
])('`%s` is rejected (ID on the engine: %s)', async (line, id) => {
  expect(await runUnlocked(line, { imageId: async () => id })).toContain('is a service in the Compose file');
});

it.each([
  ['deploy web', 'sha256:1'],
  ['deploy web:latest', undefined],
  ['deploy redis --service redis', 'sha256:1'],
])('`%s` accepts the image (ID on the engine: %s) and looks for the cluster', async (line, id) => {
  expect(await runUnlocked(line, { imageId: async () => id })).toContain('[CLUSTER_ABSENT]');
});

it.each([true, false])(
  '`scale` warns that the next deploy follows the file (from a file: %s)',
  async (isFromFile) => {
    vi.spyOn(executor, 'execute').mockResolvedValue();
    const spec = { image: 'shop', env: {}, service: 'web', ...(isFromFile && { isFromFile }) };
    const containers = async () => [
      engineContainer('shop-ha', {
        labels: containerLabels('shop', { node: 'ha', role: 'balancer', spec: { image: 'ha', env: {} } }),
      }),
      engineContainer('shop-s1', { labels: containerLabels('shop', { node: 's1', role: 'backend', spec }) }),
    ];
    const text = await runUnlocked('scale 3', { containers });
    expect(text).toContain('shop now has 3 web nodes');
    expect(text.includes('uses the number of nodes in that file')).toBe(isFromFile);
  },
);

it('`restore --check` on an empty server suggests a restore, because a deploy would lack the data', async () => {
  expect(await runUnlocked('restore --check')).toMatch(/CLUSTER_ABSENT.*rollcall restore` deploys it/s);
});
