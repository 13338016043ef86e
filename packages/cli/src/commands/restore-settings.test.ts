import { Project } from '@rollcall/app-file';
import { CliError, containerLabels } from '@rollcall/deploy';
import { engineContainer } from '@rollcall/deploy/testing';
import { afterEach, expect, it, vi } from 'vitest';
import * as program from '../../../deploy/src/features/backups/program.ts';
import { runUnlocked } from './test-host.ts';

afterEach(() => void vi.restoreAllMocks());

async function check(changes: object): Promise<string> {
  const login = { password: 'secret-1', environment: { AWS_ACCESS_KEY_ID: 'secret-2' } };
  const backup = { repository: '/backups', ...login, services: { web: 'volumes' }, ...changes };
  const web = { image: 'shop', volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
  const document = {
    name: 'shop',
    'x-rollcall': { backup },
    services: { web },
    volumes: { data: { name: 'shop_data' } },
  };
  vi.spyOn(Project, 'find').mockResolvedValue({
    directory: '/shop',
    files: [],
    read: async () => ({ document, warnings: [] }),
    describe: () => [],
    reject(problems: unknown[]) {
      if (problems.length > 0) throw new CliError('APP_FILE_INVALID', 'the file is invalid');
    },
  } as unknown as Project);
  vi.spyOn(program, 'listSnapshots').mockResolvedValue({ exists: true, snapshots: [] });
  const spec = {
    image: 'backup',
    env: {},
    service: 'backup-web',
    backup: { service: 'web', kind: 'volumes' },
  } as const;
  const labels = containerLabels('shop', { node: 'backup-web1', role: 'backend', spec });
  return await runUnlocked('restore --check', {
    containers: async () => [engineContainer('shop-backup-web1', { labels })],
    readFile: async () => JSON.stringify({ repository: { location: '/backups', ...login } }),
  });
}

it.each([
  [{ password: 'secret-3' }, 'deployed: password.'],
  [
    { repository: '/other', environment: { AWS_ACCESS_KEY_ID: 'secret-3' } },
    'deployed: repository, environment.',
  ],
  [{ password: '' }, 'is invalid or lacks a variable'],
])('`restore --check` warns of %j in the file, and continues', async (changes, warning) => {
  const text = await check(changes);
  expect(text).toContain(warning);
  expect(text).toContain('no snapshot of web');
  expect(text).not.toContain('secret-');
});

it('`restore --check` does not warn of settings that a recovery does not need', async () => {
  expect(await check({ schedule: '@hourly' })).toMatch(/^rollcall: .*no snapshot of web/);
});
