import type { Snapshot } from '@rollcall/backup';
import { describe, expect, test } from 'vitest';
import type { ContainerState } from '../../model/container.ts';
import { plainContainer } from '../../model/test-containers.ts';
import { BackupFailure } from '../backups/program.ts';
import type { Deployed } from '../releases/transaction.ts';
import type { BackedUp } from './presence.ts';
import { type DataRequest, decideData } from './recovery.ts';

const DATA = '/var/lib/postgresql/data';
const ANONYMOUS = 'a'.repeat(64);

/** Maps paths in the container to sources. */
type Mounts = Record<string, string>;

function entry(service: string, kind: BackedUp['kind'], mounts: Mounts): BackedUp {
  const volumes = Object.fromEntries(
    Object.entries(mounts).map(([path, source]) => [path, `${source}:${path}`]),
  );
  return { service, kind, spec: { env: {}, volumes } };
}

function snapshot(service: string, id = `${service}-2`, isEmpty = false): Snapshot {
  const time = '2026-01-02T03:00:00Z';
  return {
    id,
    service,
    isEmpty,
    time,
    kind: 'postgres',
    reason: 'manual',
    bytes: 1,
    lineage: 'a',
    origin: 'a',
  };
}

const db = (mounts: Mounts = { [DATA]: 'db' }) => entry('db', 'postgres', mounts);
const web = entry('web', 'volumes', { '/media': '/srv/media' });
const certificates = entry('certificates', 'certificates', { '/var/lib/rollcall': 'certificates' });

interface Case extends Partial<DataRequest> {
  /** Whether each existing volume or host path has data. */
  readonly server?: Record<string, boolean>;
  /** The mounts of the container of db, if it is deployed. */
  readonly deployed?: Mounts;
  readonly state?: ContainerState;
  readonly hasRelease?: boolean;
  readonly recovering?: string[];
  readonly snapshots?: Snapshot[];
}

async function deploy(given: Case) {
  const {
    server = {},
    deployed,
    hasRelease = deployed,
    state = 'running',
    recovering,
    snapshots = [snapshot('db')],
  } = given;
  const exists = async (source: string) => source in server;
  const engine = {
    volumes: { exists },
    hostFiles: { exists, hasData: async (source: string) => server[source] },
  };
  const mounts = Object.entries(deployed ?? {}).map(([path, source]) => ({
    type: 'volume' as const,
    source,
    path,
    isWritable: true,
  }));
  const all = deployed ? [plainContainer('db1', { mounts, state })] : [];
  const { fills = [], ...decision } = await decideData(
    {
      entries: [db()],
      startEmpty: [],
      recovery: undefined,
      list: async () => ({ exists: true, snapshots }),
      ...given,
    },
    {
      cluster: { name: 'rollcall', engine, containers: [], all },
      history: { app: { recovering }, current: hasRelease ? {} : undefined },
    } as unknown as Deployed,
  );
  return {
    ...decision,
    risks: decision.risks.map(({ text }) => text),
    fills: fills.map((each) => each.snapshot.id),
  };
}

const restore = (given: Case, services: string[] = [], ids: string[] = []) =>
  deploy({ ...given, recovery: { services, ids } });
const unreachable = () => Promise.reject(new BackupFailure('list', undefined, 'UNREACHABLE', ''));
const NOTHING = { fills: [], restarts: [], risks: [], warnings: [] };

describe('a deploy', () => {
  test.each<[string, Case]>([
    ['a new server', {}],
    ['a volume that was created by hand', { server: { db: false } }],
    ['one of two volumes', { entries: [db({ [DATA]: 'db', '/wal': 'wal' })], server: { wal: true } }],
    ['a renamed volume', { deployed: { [DATA]: 'old' } }],
    [
      'the path of PostgreSQL 18',
      { deployed: { [DATA]: 'old' }, entries: [db({ '/var/lib/postgresql': 'db' })] },
    ],
    ['a name for an anonymous volume', { deployed: { [DATA]: ANONYMOUS } }],
    ['a volume that was removed from the file', { deployed: { [DATA]: 'db' }, entries: [db({})] }],
    ['an anonymous volume without its container', { entries: [db({})] }],
    [
      'a stopped service whose files were deleted',
      { deployed: { [DATA]: 'db' }, state: 'exited', server: { db: false } },
    ],
    [
      'only a configuration',
      { entries: [db({ [DATA]: 'db', '/etc/pg': 'conf' })], server: { db: false, conf: true } },
    ],
  ])('is rejected with %s, unless it may start empty', async (_, given) => {
    await expect(deploy(given)).rejects.toMatchObject({ code: 'DATA_MISSING' });
    await expect(deploy({ ...given, list: unreachable })).rejects.toMatchObject({ code: 'BACKUP_FAILED' });
    expect(await deploy({ ...given, startEmpty: ['db'] })).toEqual({ ...NOTHING, restarts: ['db'] });
    expect(await deploy({ ...given, snapshots: [] })).toEqual(NOTHING);
  });

  test.each<[string, Case]>([
    ['a running service', { deployed: { [DATA]: 'db' } }],
    ['a needless --start-empty', { deployed: { [DATA]: 'db' }, startEmpty: ['db'] }],
    ['an added volume', { deployed: { [DATA]: 'db' }, entries: [db({ [DATA]: 'db', '/logs': 'logs' })] }],
    [
      'data that looks like configuration',
      { deployed: { '/etc/db': 'db' }, entries: [db({ '/etc/db': 'db' })] },
    ],
    ['a removed second volume', { deployed: { [DATA]: 'db', '/logs': 'logs' } }],
    [
      'an inherited anonymous volume',
      { deployed: { [DATA]: ANONYMOUS, '/logs': 'logs' }, entries: [db({})] },
    ],
    ['a volume that `down` has kept', { server: { db: true } }],
    ['data that was copied to another volume', { deployed: { [DATA]: 'old' }, server: { db: true } }],
    ['the complete data of an interrupted recovery', { server: { db: true }, recovering: [] }],
  ])('does not need the repository for %s', async (_, given) => {
    expect(await deploy({ ...given, list: unreachable })).toEqual(NOTHING);
  });

  test.each<Case>([{}, { startEmpty: ['db'] }, { entries: [] }])(
    'never uses half restored data: %j',
    async (given) => {
      await expect(deploy({ ...given, server: { db: true }, recovering: ['db'] })).rejects.toThrow(
        'incomplete data in db',
      );
    },
  );

  test('accepts a directory that was empty in the backup, too', async () => {
    const snapshots = [snapshot('web', 'web-2', true)];
    expect(await deploy({ entries: [web], server: { '/srv/media': false }, snapshots })).toEqual(NOTHING);
  });

  test('is not blocked by missing certificates', async () => {
    const { restarts } = await deploy({ entries: [certificates], snapshots: [snapshot('certificates')] });
    expect(restarts).toEqual(['certificates']);
  });

  test('asks before a service that may have been renamed starts empty on a new server', async () => {
    expect((await deploy({ snapshots: [snapshot('postgres')] })).risks).toEqual([
      expect.stringContaining('former name'),
    ]);
  });
});

describe('a recovery', () => {
  const app = {
    entries: [db(), web, certificates],
    snapshots: [snapshot('db'), snapshot('web'), snapshot('certificates'), snapshot('db', 'db-1')],
  };

  test('fills all that is missing, even if one service or snapshot is named', async () => {
    expect(await restore(app, ['db'])).toEqual({ ...NOTHING, fills: ['db-2', 'web-2', 'certificates-2'] });
    expect((await restore(app, [], ['db-1'])).fills).toEqual(['db-1', 'web-2', 'certificates-2']);
  });

  test.each<[string, Case, string[]?]>([
    ['there is no repository', { list: async () => ({ exists: false, snapshots: [] }) }],
    ['no backups of an app named "rollcall"', { snapshots: [], startEmpty: ['db'] }],
    ['no backup of web', { entries: [db(), web] }],
    ['"bd" has no backups', {}, ['bd']],
    ['"bd" has no backups', { startEmpty: ['bd'] }],
    ['cannot both', { startEmpty: ['db'] }, ['db']],
    ['no missing data', { server: { db: true } }],
    [
      'db is in use',
      { deployed: { [DATA]: 'old', '/wal': 'wal' }, entries: [db({ [DATA]: 'db', '/wal': 'wal' })] },
    ],
  ])('is rejected: %s', async (message, given, services = []) => {
    await expect(restore(given, services)).rejects.toThrow(message);
  });

  test('reports what it leaves out', async () => {
    expect(
      await restore({ ...app, snapshots: [snapshot('db'), snapshot('redis')], startEmpty: ['web'] }),
    ).toMatchObject({
      fills: ['db-2'],
      warnings: [
        expect.stringContaining('redis are not restored'),
        expect.stringContaining('no certificates'),
      ],
    });
  });

  test('replaces surviving data only if it is named and confirmed', async () => {
    const given = { ...app, server: { db: true, certificates: true } };
    expect(await restore(given)).toMatchObject({
      fills: ['web-2'],
      risks: [expect.stringContaining('db is not restored')],
    });
    expect(await restore(given, ['db'])).toMatchObject({
      fills: ['db-2', 'web-2'],
      risks: [expect.stringContaining('in db is replaced')],
    });
  });

  test('repeats an incomplete fill, but never that of a service which has started', async () => {
    expect(await restore({ server: { db: true }, recovering: ['db'] })).toEqual({
      ...NOTHING,
      fills: ['db-2'],
    });
    const started = { deployed: { [DATA]: 'db' }, hasRelease: false, recovering: [] };
    expect(await restore(started, ['db'])).toMatchObject({ fills: [], risks: [] });
  });

  test('asks before it leaves newer data behind, or restores an empty snapshot', async () => {
    expect((await restore({ deployed: { [DATA]: 'old' } })).risks).toEqual([
      expect.stringContaining('behind in the volume old'),
    ]);
    const snapshots = [snapshot('db', 'db-3', true), snapshot('db')];
    expect((await restore({ snapshots })).risks).toEqual([
      expect.stringContaining('is empty, unlike the snapshot db-2'),
    ]);
  });
});
