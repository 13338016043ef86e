import { expect, it } from 'vitest';
import type { Spec } from '../../model/container.ts';
import { foundContainer } from '../../model/test-containers.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import { operationsOf, planFor } from '../../plan/test-plans.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { Workload } from '../../state/workload.ts';
import { followingBackups } from './deployed.ts';
import { BACKUP_SECRET, backupSpec } from './spec.ts';

function workload(service: string, role: Workload['role'], settings: Partial<Spec>): Workload {
  const spec = { image: service, env: {}, service, ...settings };
  return { service, role, spec, imageId: spec.image, count: 1, dependsOn: [] };
}

/** @param config the version of the backup's configuration; empty for no backup */
function app({
  db = {},
  web = {},
  config = 'first',
}: {
  db?: Partial<Spec>;
  web?: Partial<Spec>;
  config?: string;
} = {}) {
  const services = [workload('db', 'plain', db), workload('web', 'backend', web)] as const;
  if (!config) return [...services];
  const backup = { service: 'db', kind: 'postgres' } as const;
  const own = { image: '', env: {}, service: 'backup-db', backup, secrets: { [BACKUP_SECRET]: config } };
  const spec = backupSpec(own, services[0].spec, [services[1].spec], 'rollcall');
  return [...services, workload(own.service, 'backend', spec)];
}

const running = (workloads: readonly Workload[]) =>
  workloads.map(({ service, role, spec }) =>
    foundContainer(`${service}1`, { service, role, spec, imageId: spec.image }),
  );

/** The backups' operations, and the services that start. */
function order(before: readonly Workload[], desired: DesiredApp): string {
  const names = operationsOf(planFor(running(before), desired).steps).flatMap((each) => {
    if (each.do === 'start') return each.create.map(({ spec }) => spec.service);
    return each.do === 'call' && /back ?up|repository/.test(each.name) ? [each.name] : [];
  });
  return names.join(', ');
}

const [db, web] = [{ image: 'db:2' }, { image: 'web:2' }];

it.each([
  ['a first deploy', [], app(), 'verify repository, db, web, back up, backup-db'],
  ['a new entry', app({ config: '' }), app({ web }), 'verify repository, back up, web, backup-db'],
  ['a release of the app', app(), app({ web }), 'web'],
  ['a new database image', app(), app({ db }), 'hold backups, back up, db, back up, backup-db'],
  ['a new database limit', app(), app({ db: { memory: 1 } }), 'hold backups, db'],
])('orders %s', (_, before, workloads, expected) => {
  expect(order(before, { whole: 'deploy', workloads })).toBe(expected);
});

it('backs a database up when only its image is deployed, but not in an upgrade', () => {
  const workloads = app({ db });
  expect(order(app(), { workloads, deploysImage: true })).toBe('hold backups, back up, db, backup-db');
  expect(order(app(), { workloads })).toBe('hold backups, db, backup-db');
});

it('neither takes nor awaits a backup in a rollback, or when it is skipped', () => {
  const workloads = app({ db });
  expect(order(app(), { whole: 'rollback', workloads })).toBe('db, backup-db');
  expect(order(app(), { whole: 'deploy', workloads, skipsBackups: true })).toBe('db, backup-db');
});

it("keeps its configuration in a rollback, and follows the database's login", () => {
  const containers = running(app({ db: { env: { NEW: '1' } }, config: 'second' }));
  const cluster = { name: 'rollcall', containers, all: [] } as unknown as Cluster;
  const old = { env: { OLD: '1' } };
  const { workloads } = followingBackups(app({ db: old, config: '' }), [], cluster);
  expect(workloads).toEqual(app({ db: old, config: 'second' }).slice(2));
});

it("joins the networks of the service whose namespace the database shares, without that service's address", () => {
  const shared = { extras: { hostConfig: { NetworkMode: 'service:web' } } };
  const [, , backup] = app({
    db: shared,
    web: { extras: { networks: [{ network: 'back', ipv4: '10.0.0.5' }] } },
  });
  expect(backup?.spec.extras?.networks).toEqual([{ network: 'rollcall' }, { network: 'back' }]);
});

it.each([
  [29, undefined, ['back up']],
  [30, undefined, ['skip']],
  [3600, true, ['back up']],
  [1, false, []],
])('before a migration, with a last backup of %i s and the key %s: %j', (seconds, backsUpFirst, actions) => {
  const desired = {
    whole: 'deploy',
    workloads: app({ web: { beforeDeploy: ['migrate'] } }),
    backsUpFirst,
  } as const;
  const { changes } = planFor(running(app()), desired, { backupSeconds: new Map([['db', seconds]]) });
  expect(changes.map(({ action }) => action)).toEqual([...actions, 'run', 'replace']);
});

it("mounts a database's other volumes despite SELinux, but not its data or its socket", () => {
  const paths = ['/var/lib/postgresql/data', '/var/run/postgresql', '/exports'];
  const [, , backup] = app({
    db: { volumes: Object.fromEntries(paths.map((path, at) => [path, `v${at}:${path}`])) },
  });
  expect(Object.keys(backup?.spec.volumes ?? {})).toEqual(['/rollcall/files/exports', '/rollcall/state']);
  expect(backup?.spec.extras?.securityOptions).toEqual(['label=disable']);
});
