import { expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import { plainContainer } from '../model/test-containers.ts';
import { planRestoration } from './restore.ts';

it('returns to a stopped database whose successor with another image never started', async () => {
  const mounts = [{ type: 'volume' as const, source: 'data', path: '/db', isWritable: true }];
  const spec = { image: 'postgres:17.1', env: {}, service: 'db', release: 1 };
  const all = [
    plainContainer('db1', { mounts, state: 'exited' }, spec),
    plainContainer('db2', { mounts, state: 'created' }, { image: 'postgres:17.2', release: 2 }),
  ];
  const release = {
    number: 1,
    createdAt: '',
    changes: [],
    secrets: {},
    services: [{ service: 'db', role: 'plain' as const, count: 1, spec }],
  };
  expect(
    await planRestoration(release, { name: 'rollcall', engine: {} as Engine, containers: [], all }),
  ).toMatchObject({
    workloads: [{ spec }],
    differing: [{ service: 'db', action: 'replace' }],
    notes: [],
  });
});
