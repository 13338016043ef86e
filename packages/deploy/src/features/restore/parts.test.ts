import { expect, test } from 'vitest';
import { mountOf } from '../../model/mounts.ts';
import { databaseMounts } from '../backups/database-mounts.ts';
import { type DataOwner, planParts } from './parts.ts';

function owner(service: string, sources: Record<string, string>, subpaths = {}): DataOwner {
  const mounts = Object.entries(sources).map((entry) => mountOf(...entry));
  return { service, mounts, data: mounts, spec: { image: 'app', env: {}, extras: { subpaths } } };
}

test('spares what lies inside a mount, in the container or on the host', () => {
  const web = owner('web', { '/app': '/srv/shop', '/app/cache': 'cache', '/media': '/srv/shop/a/media' });
  const parts = planParts([web], ['/srv/shop/backups', '/srv/shopping']);
  expect(parts.map(({ spared }) => spared)).toEqual([['cache', 'backups', 'a/media'], [], []]);
});

test('restores shared data once, and tells subpaths apart', () => {
  const owners = ['a', 'a/', 'b'].map((subpath, index) =>
    owner(`s${index}`, { '/data': 'data' }, { '/data': subpath }),
  );
  expect(planParts(owners, []).map(({ service }) => service)).toEqual(['s0', 's2']);
});

test.for([
  ['/var/lib/postgresql', '/srv/db', true],
  ['/wal', '/srv/wal', true],
  ['/tablespace', 'tablespace', true],
  ['/var/run/postgresql', '/srv/socket', true],
  ['/docker-entrypoint-initdb.d', 'scripts', false],
  ['/etc/postgresql', 'config', false],
  ['/certs', 'certs', false],
  ['/seeds', '/srv/seeds', false],
] as const)('a scratch database gets its own volume at %s, instead of %s: %s', ([path, source, isData]) => {
  const spec = {
    image: 'postgres',
    env: { POSTGRES_INITDB_WALDIR: '/wal' },
    command: ['-c', 'ssl_key_file=/certs/db.key'],
  };
  const image = { volumes: ['/var/lib/postgresql/data'], variables: {} };
  expect(databaseMounts({ spec, mounts: [mountOf(path, source)] }, image)).toHaveLength(Number(isData));
});

test('a data directory with a configuration file is data, even if the image is unknown', () => {
  const spec = { image: 'redis', env: {}, command: ['redis-server', '/data/redis.conf'] };
  const mounts = [mountOf('/data', '/srv/cache'), mountOf('/data/redis.conf', '/srv/redis.conf')];
  expect(databaseMounts({ spec, mounts }, { volumes: [], variables: {} })).toEqual([mounts[0]]);
});
