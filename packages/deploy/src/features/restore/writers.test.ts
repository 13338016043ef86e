import { expect, test } from 'vitest';
import type { Spec } from '../../model/container.ts';
import { mountOf } from '../../model/mounts.ts';
import { foundContainer } from '../../model/test-containers.ts';
import type { Workload } from '../../state/workload.ts';
import { findWriters } from './writers.ts';

function workload(service: string, spec: Partial<Spec> = {}, needs: string[] = []): Workload {
  const dependsOn = needs.map((each) => ({ service: each, mustBeHealthy: false }));
  const role = service === 'db' || spec.isJob ? 'plain' : 'backend';
  return {
    service,
    role,
    count: 1,
    imageId: 'sha256:1',
    spec: { image: 'app', env: {}, ...spec },
    dependsOn,
  };
}

function writersOfDb(...others: Workload[]): string[] {
  const part = { service: 'db', path: '/data', source: '/srv/db', subpath: '', spared: [] };
  const containers = [foundContainer('files1', { service: 'files', mounts: [mountOf('/all', '/srv')] })];
  const cluster = { name: 'rollcall', containers, all: [] };
  return findWriters([workload('db', {}, ['setup']), ...others], ['db'], [part], cluster).map(
    ({ service }) => service,
  );
}

test('finds indirect dependents, jobs, the backup node, and services that mount the data', () => {
  const found = writersOfDb(
    workload('setup', { isJob: true }),
    workload('migrate', { isJob: true }),
    workload('web', {}, ['migrate']),
    workload('backup-db', { backup: { service: 'db', kind: 'postgres' } }),
    workload('files'),
    workload('docs', {}, ['files']),
  );
  expect(found).toEqual(['db', 'migrate', 'web', 'backup-db', 'files']);
});

test.for([
  [{ URL: 'postgres://app:secret@db:5432/shop' }, true],
  [{ PGHOST: 'db' }, true],
  [{ DSN: 'Port=5432;Host=db;User=a@b' }, true],
  [{ URL: 'postgres://db:secret@other/db' }, false],
  [{ PGHOST: 'db.example.com', PGUSER: 'db' }, false],
] as const)('a service with %o is a client: %s', ([env, isClient]) => {
  expect(writersOfDb(workload('report', { env })).includes('report')).toBe(isClient);
});
