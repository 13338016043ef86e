import type { Snapshot } from '@rollcall/backup';
import { expect, test, vi } from 'vitest';
import type { ServiceChange } from '../../execute/change.ts';
import type { ContainerState } from '../../model/container.ts';
import { plainContainer } from '../../model/test-containers.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { DriverContext } from '../../plan/driver.ts';
import { History } from '../../state/releases/history.ts';
import { listSnapshots } from '../backups/program.ts';
import { requireData } from './require-data.ts';

vi.mock('../backups/program.ts');

const SNAPSHOT = { id: 'abcd', service: 'db', time: '2026-01-02T03:00:00Z', isEmpty: false } as Snapshot;

interface Case {
  /** That of the container of db, which mounts the volume `db`. */
  readonly state?: ContainerState;
  readonly volumes?: Record<string, string>;
  /** Whether each existing volume has data. */
  readonly server?: Record<string, boolean>;
  readonly recovering?: string[];
  readonly isBackedUp?: boolean;
  readonly kind?: 'volumes' | 'sqlite';
  readonly count?: number;
  readonly whole?: 'deploy';
}

async function start(given: Case): Promise<void> {
  const {
    state,
    volumes = { '/data': 'db:/data' },
    server = {},
    recovering,
    isBackedUp = true,
    kind = 'volumes',
    count = 1,
    whole,
  } = given;
  vi.mocked(listSnapshots)
    .mockReset()
    .mockResolvedValue({ exists: true, snapshots: [SNAPSHOT] });
  vi.spyOn(History, 'read').mockResolvedValue({ app: { recovering } } as History);
  const engine = {
    volumes: { exists: async (source: string) => source in server },
    hostFiles: { hasData: async (source: string) => server[source] },
  };
  const mounts = [{ type: 'volume' as const, source: 'db', path: '/data', isWritable: true }];
  const all = state ? [plainContainer('db1', { mounts, state })] : [];
  const workloads = isBackedUp ? [{ spec: { backup: { service: 'db', kind } } }] : [];
  await requireData(
    [{ service: 'db', count, spec: { isFromFile: true, volumes } } as ServiceChange],
    { workloads, whole } as unknown as DesiredApp,
    { name: 'rollcall', engine, containers: [], all } as unknown as DriverContext,
  );
}

test.each<[string, Case]>([
  ['a deleted container and volume', {}],
  [
    "an earlier release's empty volume",
    { state: 'running', volumes: { '/data': 'old:/data' }, server: { old: false } },
  ],
  ['a stopped database whose files were deleted', { kind: 'sqlite', state: 'exited', server: { db: false } }],
  ["an earlier release's deleted volume", { state: 'running', volumes: { '/data': 'old:/data' } }],
  [
    'half restored data, even without a backup node',
    { server: { db: true }, recovering: ['db'], isBackedUp: false },
  ],
])('rejects a start with %s', async (_, given) => {
  await expect(start(given)).rejects.toMatchObject({ code: 'DATA_MISSING' });
});

test.each<[string, Case]>([
  ['a running service', { state: 'running' }],
  ['a stopped service with data', { state: 'exited', server: { db: true } }],
  ['a crash loop with an empty volume for files', { state: 'restarting', server: { db: false } }],
  ['a stopped service with an empty volume for files', { state: 'exited', server: { db: false } }],
  ['a release from before the volume', { state: 'running', volumes: {} }],
  ['the old volume, after a failed recovery into another', { server: { db: true }, recovering: ['new'] }],
  ['a service without backups', { isBackedUp: false }],
  ['scaling to 0', { count: 0 }],
  ['the deploy of a file, which has its own decision', { whole: 'deploy' }],
])('allows %s, without reading the repository', async (_, given) => {
  await start(given);
  expect(listSnapshots).not.toHaveBeenCalled();
});
