import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { POSTGRESQL, Stage, until, withPackages } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ClusterUnderTest } from './cluster-under-test.ts';
import { mostAtOnce } from './running-at-once.ts';

/** It has a health check, because PostgreSQL opens its port before it accepts sessions. */
const POSTGRES = `${POSTGRESQL}
ENV PATH=/usr/lib/postgresql/17/bin:/usr/bin PGDATA=/pgdata
RUN install -d -o postgres -g postgres -m 700 $PGDATA /var/run/postgresql
USER postgres
EXPOSE 5432
STOPSIGNAL SIGINT
HEALTHCHECK CMD ["pg_isready", "--host", "127.0.0.1"]
CMD test -e $PGDATA/PG_VERSION || { initdb --no-sync && echo 'host all all all trust' >> $PGDATA/pg_hba.conf; } \\
  && exec postgres -h '*' $OPTIONS`;

const REDIS = `${withPackages(['redis-server'], 'rollcall/debian:trixie')}
VOLUME /data/
WORKDIR /data
EXPOSE 6379
CMD ["redis-server", "--protected-mode", "no"]`;

/** The tests build on each other: each starts from the state that the previous one left. */
let stage: Stage;
let cluster: ClusterUnderTest;
const images = { postgres: '', redis: '' };
const volumes = new Set<string>();

beforeAll(async () => {
  stage = await Stage.open('data');
  cluster = await ClusterUnderTest.open(stage);
  [images.postgres, images.redis] = await Promise.all([
    stage.image('postgres', POSTGRES),
    stage.image('redis', REDIS),
  ]);
});

afterAll(async () => {
  await cluster?.run('down', '--volumes');
  for (const name of volumes) if (await exists(name)) await stage.docker.getVolume(name).remove();
  await stage?.close();
});

async function exists(volume: string): Promise<boolean> {
  return (await stage.docker.listVolumes()).Volumes.some(({ Name }) => Name === volume);
}

async function nodesOf(service: string): Promise<string[]> {
  return Object.keys(await cluster.containers()).filter((node) => node.startsWith(service));
}

describe('PostgreSQL on a named volume', () => {
  /** Inserts rows, each on a new connection through the balancer, and prints the number of each that is acknowledged. */
  const WRITER = `psql -qc 'create table if not exists rows (id serial)'
    while :; do psql -qAtc 'insert into rows default values returning id' || echo failed; sleep 0.2; done`;
  const db = ['--service', 'db'];
  const volume = () => `${stage.id}-pg`;

  async function whileWriting(act: () => Promise<unknown>): Promise<void> {
    const env = { PGHOST: 'ha', PGPORT: cluster.tcp };
    const writer = await stage.run({
      image: images.postgres,
      network: cluster.name,
      env,
      cmd: ['sh', '-c', WRITER],
      healthCheck: 'never',
    });
    onTestFinished(async () => void (await writer.stop({ timeoutSeconds: 0 })));
    const lines = async () => (await writer.logs()).trim().split('\n');
    const acknowledged = async () => (await lines()).filter((line) => /^\d+$/.test(line));
    const moreRows = async () => {
      const before = (await acknowledged()).length;
      await until('more rows', acknowledged, { accept: ({ length }) => length >= before + 3 });
    };
    await moreRows();
    await act();
    await moreRows();
    const ids = await acknowledged();
    const stored = (await writer.exec(['psql', '-Atc', 'select id from rows'])).stdout.split('\n');
    expect(ids.filter((id) => !stored.includes(id))).toEqual([]);
    expect(new Set(ids).size).toBe(ids.length);
    expect(await lines()).not.toContain('failed');
  }

  it('gets one node by default', async () => {
    volumes.add(volume());
    await cluster.up(
      ...db,
      '--image',
      images.postgres,
      '--route',
      `tcp:${cluster.tcp}`,
      '-v',
      `${volume()}:/pgdata`,
    );
    expect(await nodesOf('db')).toEqual(['db1']);
  });

  it('loses no row and no connection when it is replaced, and never runs twice', async () => {
    await whileWriting(async () => {
      const most = await mostAtOnce(cluster, 'db', async () => {
        const { code, stderr } = await cluster.run('up', ...db, '-e', 'TZ=UTC', '--watch', '1');
        expect({ code, stderr }).toEqual({
          code: 0,
          stderr: expect.stringMatching(
            /db: each old node stops before its successor starts.*\/pgdata.*hold requests/,
          ),
        });
      });
      expect(most).toBe(1);
    });
    expect(await nodesOf('db')).toEqual(['db2']);
  });

  it('does not run twice in a rollback either', async () => {
    await whileWriting(async () => {
      const most = await mostAtOnce(cluster, 'db', async () => {
        const { code, stderr } = await cluster.run('up', ...db, '-e', 'OPTIONS=-c mistake=1');
        expect({ code, stderr }).toEqual({
          code: 1,
          stderr: expect.stringMatching(/unrecognized configuration parameter.*The deploy was rolled back/s),
        });
      });
      expect(most).toBe(1);
    });
    expect(await nodesOf('db')).toEqual(['db2']);
  });

  it('loses its volume only to `down --volumes`', async () => {
    expect(await cluster.succeed('down', ...db, '--volumes')).toContain(`deleted the volume ${volume()}\n`);
    expect(await exists(volume())).toBe(false);
  });
});

describe('Redis with a VOLUME in its image', () => {
  const cache = ['--service', 'cache'];
  const redis = (command: string) =>
    text(connect(Number(cluster.tcp), '127.0.0.1').end(`${command}\r\nQUIT\r\n`));
  const stored = () =>
    until('a response', () => redis('GET greeting'), { accept: (reply) => reply.startsWith('$') });
  const HELLO = '$5\r\nhello\r\n+OK\r\n';

  async function volumeOf(node: string | undefined): Promise<string> {
    const { Mounts } = await stage.docker.getContainer(`${cluster.name}-${node}`).inspect();
    const name = Mounts.find(({ Destination }) => Destination === '/data')?.Name ?? '';
    volumes.add(name);
    return name;
  }

  it('keeps its keys when its node is replaced', async () => {
    await cluster.up(...cache, '--image', images.redis, '--route', `tcp:${cluster.tcp}`);
    expect(await nodesOf('cache')).toEqual(['cache1']);
    expect(await redis('SET greeting hello')).toBe('+OK\r\n+OK\r\n');
    expect(await mostAtOnce(cluster, 'cache', () => cluster.succeed('up', ...cache, '-e', 'TZ=UTC'))).toBe(1);
    expect(await stored()).toBe(HELLO);
  });

  it('keeps them when its node was stopped before the change', async () => {
    await stage.docker.getContainer(`${cluster.name}-cache2`).stop();
    await cluster.succeed('up', ...cache, '-e', 'TZ=CET');
    expect(await stored()).toBe(HELLO);
  });

  it('keeps them through `scale 0`', async () => {
    const volume = await volumeOf('cache1');
    expect((await cluster.run('scale', '0', ...cache)).stderr).toContain(`the volume ${volume} at /data`);
    await cluster.succeed('scale', '1', ...cache);
    expect(await stored()).toBe(HELLO);
  });

  it('gets a warning for a second node, whose volume is kept and named when it goes', async () => {
    const { stderr } = await cluster.run('scale', '2', ...cache);
    expect(stderr).toContain('Warning: the 2 nodes of cache each have their own volume at /data');
    const volume = await volumeOf((await nodesOf('cache')).at(-1));
    expect((await cluster.run('scale', '1', ...cache)).stderr).toContain(
      `kept:\n  ${volume}  /data of cache2\n`,
    );
    expect(await exists(volume)).toBe(true);
  });

  it('gets a fresh volume on request, and the old one can be mounted again', async () => {
    await redis('SET greeting hello');
    const volume = await volumeOf((await nodesOf('cache'))[0]);
    const { stderr } = await cluster.run(
      'up',
      ...cache,
      '-e',
      'TZ=UTC',
      '--renew-anon-volumes',
      '--watch',
      '0',
    );
    expect(stderr).toContain(`kept:\n  ${volume}  /data`);
    expect(await stored()).toBe('$-1\r\n+OK\r\n');
    await volumeOf((await nodesOf('cache'))[0]);
    await cluster.succeed('up', ...cache, '-v', `${volume}:/data`);
    expect(await stored()).toBe(HELLO);
  });

  it('keeps its volume after `down`, which names it', async () => {
    const volume = await volumeOf((await nodesOf('cache'))[0]);
    expect(await cluster.succeed('down')).toContain(`These volumes are kept:\n  ${volume}  /data of cache`);
    expect(await exists(volume)).toBe(true);
  });
});
