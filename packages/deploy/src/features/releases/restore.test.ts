import { describe, expect, it } from 'vitest';
import type { Engine } from '../../engine/engine.ts';
import { foundContainer, plainContainer } from '../../model/test-containers.ts';
import type { Cluster } from '../../state/cluster.ts';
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

it("returns a database with a newer image to the release's networks, and keeps that image", async () => {
  const mounts = [{ type: 'volume' as const, source: 'data', path: '/db', isWritable: true }];
  const spec = { image: 'postgres:17.1', env: {}, service: 'db', release: 1 };
  const services = [{ service: 'db', role: 'plain' as const, count: 1, spec }];
  const restore = (extras: object) =>
    planRestoration(
      { number: 1, createdAt: '', changes: [], secrets: {}, services },
      {
        name: 'rollcall',
        engine: {} as Engine,
        containers: [],
        all: [plainContainer('db2', { mounts }, { image: 'postgres:17.2', release: 2, extras })],
      },
    );
  const { workloads, differing, notes } = await restore({ networks: [{ network: 'shop_backend' }] });
  expect(workloads.map(({ spec }) => [spec.image, spec.extras])).toEqual([['postgres:17.2', {}]]);
  expect(differing).toMatchObject([{ service: 'db', action: 'replace' }]);
  expect(notes).toEqual([expect.stringContaining('db has data')]);
  expect(await restore({})).toMatchObject({ workloads: [], obsolete: [], notes });
});

it.each([
  ['it had backups', ['db'], [], true],
  ['the app has gained backups since', [], ['web'], true],
  ['its backup node is still there', ['db'], ['db'], false],
  ['the app has no backups', [], [], false],
])('decides whether to warn about a returning database if %s', async (_, backedUp, running, warns) => {
  const spec = { image: 'postgres', env: {}, service: 'db', volumes: { '/db': 'data:/db' } };
  const services = [{ service: 'db', role: 'plain' as const, count: 1, spec, image: 'kept' }];
  const containers = running.map((service) =>
    foundContainer('backup1', {
      service: 'backup',
      role: 'backend',
      spec: { image: 'backup', env: {}, isBuiltIn: true, backup: { service, kind: 'volumes' } },
    }),
  );
  const engine = { imageContent: async () => undefined, imageId: async () => 'id' } as unknown as Engine;
  const { notes } = await planRestoration(
    { number: 1, createdAt: '', changes: [], secrets: {}, services, backedUp },
    { name: 'rollcall', engine, containers, all: [] },
  );
  expect(notes).toEqual(warns ? [expect.stringContaining('db returns without backups')] : []);
});

describe('a plain container with a volume', () => {
  const mount = (source: string, path = `/${source}`) => ({
    type: 'volume' as const,
    source,
    path,
    isWritable: true,
  });
  const media = mount('media');
  const engine = {
    imageContent: async () => undefined,
    imageId: async () => 'id',
    finishedImage: async () => undefined,
  } as unknown as Engine;

  /** Returns from version 2 of an image to version 1. @returns what happens to `other` */
  async function outcome({
    image = 'app',
    mounts = [media],
    web = {},
    isDependency = false,
    isNew = false,
    neighbors = [] as Cluster['all'],
  }) {
    const volumesOf = (list: typeof mounts) =>
      Object.fromEntries(list.map(({ source, path }) => [path, `${source}:${path}`]));
    const released = (service: string, role: 'plain' | 'backend', more: object) => ({
      service,
      role,
      count: 1,
      image: `kept-${image}`,
      spec: { service, image: `${image}:1`, env: {}, release: 1, ...more },
    });
    const dependsOn = isDependency ? [{ service: 'other', mustBeHealthy: false }] : [];
    const services = [
      { ...released('web', 'backend', { volumes: volumesOf([media]), ...web }), dependsOn },
      ...(isNew ? [] : [released('other', 'plain', { volumes: volumesOf(mounts) })]),
    ];
    const now = { image: `${image}:2`, env: {}, release: 2 };
    const all = [plainContainer('other1', { mounts }, { ...now, service: 'other' })];
    const containers = [
      foundContainer('web1', { service: 'web', role: 'backend', spec: { ...now, service: 'web', ...web } }),
    ];
    const { differing, notes } = await planRestoration(
      { number: 1, createdAt: '', changes: [], secrets: {}, services },
      { name: 'rollcall', engine, containers, all: [...all, ...neighbors] },
    );
    return differing.some(({ service }) => service === 'other') ? 'changes' : notes.join();
  }

  it.each([
    ['shares it with the nodes', {}],
    ['shares it, and is a dependency', { isDependency: true }],
    ['has its own', { mounts: [mount('schedule')] }],
    ['is new', { isNew: true }],
    [
      'shares it with a proxy',
      { neighbors: [plainContainer('proxy1', { mounts: [media] }, { image: 'nginx', service: 'proxy' })] },
    ],
  ])("goes back if it has the nodes' image and %s", async (_, situation) => {
    expect(await outcome(situation)).toBe('changes');
  });

  it.each([
    ['is a known database', { image: 'redis' }],
    ["has a database's directory", { mounts: [mount('rows', '/var/lib/mysql')] }],
    ['is a dependency with its own data', { mounts: [mount('rows')], isDependency: true }],
    ['only shares its image with a scheduled job', { web: { env: { ROLLCALL_SCHEDULE: '0 3 * * *' } } }],
  ])('keeps its image if it %s', async (_, situation) => {
    expect(await outcome(situation)).toContain('other has data');
  });
});
