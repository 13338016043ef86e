import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BACKUP_SECRET, serviceVariable } from '@rollcall/deploy';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { compileApp } from '../file/compile.ts';
import type { Problem } from '../file/problems.ts';
import { backupCoverage } from './coverage.ts';
import { backupServices } from './services.ts';

const volume = (target: string, source = 'data') => ({ type: 'volume', source, target });
const bind = (target: string, source: string) => ({ type: 'bind', source, target });
const lines = (problems: readonly Problem[]) =>
  problems.map(({ path, reason }) => `${path.slice(2).join('.')} ${reason}`);

function compile(keys: object, db: object = {}, others: object = {}) {
  const backup = { repository: '/backups', password: 'hush', services: { db: 'postgres' }, ...keys };
  const services = { db: { image: 'postgres', ...db }, ...others };
  return compileApp({
    name: 'shop',
    'x-rollcall': { backup },
    services,
    volumes: { data: { name: 'shop_data' } },
  });
}

async function nodeOf({ partial: app, problems }: ReturnType<typeof compile>, directory = '/') {
  const reject = (found: readonly Problem[]) => {
    if (found.length > 0) throw new Error(lines(found).join());
  };
  reject(problems);
  const specs = app.services.map(({ spec }) => ({ ...spec, image: 'postgres' }));
  const [node] = await backupServices(
    app,
    { directory, reject },
    specs,
    app.services.map(({ service }) => service),
  );
  return { ...node?.spec, config: JSON.parse(String(node?.files.get(BACKUP_SECRET))) };
}

it.each([
  [{ schedule: '0 25 * * *' }, 'schedule is not a cron expression'],
  [{ timezone: 'CEST' }, 'timezone must be UTC or an IANA'],
  [{ repository: null }, 'repository is missing'],
  [{ repository: './backups' }, 'repository must be s3:'],
  [{ repository: '/srv/..' }, 'repository must be s3:'],
  [{ repository: 's3://bucket' }, 'repository must be s3:'],
  [{ repository: 's3://bucket/shop' }, 'repository must be s3:'],
  [{ repository: 's3:https://example.com' }, 'repository must be s3:'],
  [{ repository: 'rest:http://team:hush@localhost:8000/' }, 'repository is a loopback address'],
  [
    { repository: 's3:example.com/a', environment: { AWS_ACCESS_KEY_ID: 1 } },
    'AWS_SECRET_ACCESS_KEY is missing',
  ],
  [{ repository: 'sftp:me@example.com:a', ssh_key: 'key' }, 'known-hosts is missing'],
  [{ password: ' ' }, 'password is missing'],
  [{ keep: { daily: 0 } }, 'keep needs a count'],
  [{ keep: { dayly: 7 } }, 'did you mean daily'],
  [{ keep: 7 }, 'keep must be all, or a mapping'],
  [{ services: {} }, 'services is missing'],
  [{ services: ['db'] }, 'services must be a mapping'],
  [{ services: { dbb: 'mysql' } }, 'services.dbb is not a service; did you mean db'],
  [{ services: { db: 'mongo' } }, 'services.db must be postgres'],
  [{ services: { db: { dump: 'a' } } }, 'services.db needs two commands'],
])('rejects %j', (keys, expected) => {
  expect(lines(compile(keys).problems)).toEqual([expect.stringContaining(expected)]);
});

it.each([
  '',
  ' /mnt/my backups/ ',
  'S3:example.com/a/b',
  's3:http://minio:9000/a',
  'sftp://me@[2001:db8::1]:23//a',
  'rest:https://example.com',
])('accepts the repository "%s"', (repository) => {
  const environment = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  expect(compile({ repository, environment, 'ssh-key': 'a', 'known-hosts': 'b' }).problems).toEqual([]);
});

it('never quotes a repository, which may contain a password', () => {
  const scheme = fc.constantFrom('', '/', 's3:', 'sftp:', 'rest:http://');
  fc.assert(
    fc.property(scheme, fc.string(), fc.string(), (start, user, rest) => {
      expect(lines(compile({ repository: `${start}${user}:hush@${rest}` }).problems).join()).not.toContain(
        'hush',
      );
    }),
  );
});

it('finds a valid and free name for the node of any service', async () => {
  await fc.assert(
    fc.asyncProperty(fc.stringMatching(/^d[\w.-]{2,50}$/, { size: 'max' }), async (name) => {
      const others = { [name]: { image: 'a' }, [`backup-${name}`]: { image: 'a' } };
      const { service = '' } = await nodeOf(compile({ services: { [name]: 'MariaDB' } }, {}, others));
      expect(serviceVariable.parse(service)).toBe(service);
      expect(Object.keys(others)).not.toContain(service);
    }),
  );
});

it.each([
  ['volumes', [], 'mount one at /data/db'],
  ['volumes', [bind('/docker.sock', '/var/run/docker.sock')], 'has nothing to back up'],
  ['sqlite', [volume('/data')], 'would miss /data/db'],
  ['postgres', [bind('/data/db', '/backups/db')], 'repository overlaps the data of db'],
  ['volumes', [volume('/uploads')], 'omits its anonymous volume at /data/db'],
  [undefined, [volume('/uploads')], 'db has data at /uploads, /data/db that is not backed up'],
  ['volumes', [volume('/data'), bind('/data/db', '/srv/db')], undefined],
  ['postgres', [], undefined],
  ['none', [volume('/data')], undefined],
])('checks that %s covers %j', (kind, volumes, expected) => {
  const { partial } = compile({ services: kind ? { db: kind } : {} }, { volumes });
  const { problems, notes } = backupCoverage(
    partial,
    new Map([['db', { name: '', config: { Volumes: { '/data/db': {} } } }]]),
  );
  expect([...lines(problems), ...notes]).toEqual(expected ? [expect.stringContaining(expected)] : []);
});

it("gives a dump the database's port and password file, but not its data", async () => {
  const db = {
    command: ['postgres', '-c', 'port=5544'],
    environment: { POSTGRES_PASSWORD_FILE: '/keys/db' },
    volumes: [volume('/data'), bind('/keys', '/srv/keys')],
  };
  const { volumes, config } = await nodeOf(compile({}, db));
  expect(config.source).toEqual({ kind: 'postgres', host: 'db', port: 5544 });
  expect(volumes?.['/keys']).toBe('/srv/keys:/keys:ro');
  expect(volumes?.['/data']).toBeUndefined();
});

it('reads a key from a file or from the value', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-backup-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [sshKey, knownHosts] = ['-----BEGIN OPENSSH PRIVATE KEY-----\nabc', 'example.com ssh-ed25519 AAAAC3'];
  await writeFile(join(directory, 'my key'), `\ufeff${sshKey.replace('\n', '\r\n')}\r\n`);
  const keys = { repository: 'sftp:me@example.com:a', 'ssh-key': './my key', 'known-hosts': knownHosts };
  expect((await nodeOf(compile(keys), directory)).config.repository).toMatchObject({ sshKey, knownHosts });
  await expect(nodeOf(compile({ ...keys, ca: 'absent.pem' }), directory)).rejects.toThrow('ca must be a PEM');
});
