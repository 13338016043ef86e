/** The apps that are deployed, and the host that they start on. */
import { type ImageConfig, NAME_HOLDERS_LABEL, SERVICE_NAMES_LABEL } from '@rollcall/deploy';
import { VERSION } from '@rollcall/drivers';
import { MemoryHost } from './memory-host.ts';
import { INIT } from './memory-images.ts';

export const CLUSTER = 'shop';
/** A version is a number, or the name of its flaw. */
export const FLAWS = ['crash', 'errors', 'overload'];

/** Returns the services of a version. Every volume must have one writer, and `web` must always serve. */
export type App = (version: string) => Readonly<Record<string, Service>>;

interface Service {
  readonly environment?: Readonly<Record<string, string>>;
  readonly deploy?: { readonly replicas: number; readonly update_config?: object };
  readonly [key: string]: unknown;
}

const NAMED = [{ type: 'volume', source: 'data', target: '/data' }];
const ANONYMOUS = [{ type: 'volume', target: '/data' }];

const nodes = (version: string, replicas: number, keys = {}) => ({
  image: `app:${version}`,
  deploy: { replicas },
  'x-rollcall': { port: 80, ...keys },
});
const database = (version: string, more = {}) => ({
  image: 'postgres:17',
  environment: { VERSION: version, ...more },
});

export const APPS = {
  'a web app with a migration': (version) => ({ web: nodes(version, 2, { 'before-deploy': 'migrate' }) }),
  'a web app that needs a database': (version) => ({
    web: {
      ...nodes(version, 1),
      environment: { NEEDS: 'db' },
      depends_on: { db: { condition: 'service_healthy' } },
    },
    db: { ...database(version), restart: 'on-failure', volumes: ANONYMOUS },
  }),
  'a web app with a busy worker': (version) => ({
    web: nodes(version, 1),
    jobs: {
      ...nodes(version, 1, { port: 'none' }),
      environment: { JOB_SECONDS: '100' },
      stop_grace_period: '10m',
    },
    db: { ...database('1'), volumes: NAMED },
  }),
  'a database that always restarts': (version) => ({
    idle: nodes(version, 0),
    db: { ...database(version, version === 'crash' && { FLAW: version }), restart: 'always', volumes: NAMED },
  }),
  'a node with a named volume': (version) => ({ store: { ...nodes(version, 1), volumes: NAMED } }),
  'a busy worker with a volume': (version) => ({
    jobs: {
      ...nodes(version, 1, { port: 'none' }),
      environment: { JOB_SECONDS: '7' },
      stop_grace_period: '10m',
      volumes: NAMED,
    },
  }),
  'nodes with anonymous volumes, two at a time': (version) => ({
    store: {
      ...nodes(version, 3),
      deploy: { replicas: 3, update_config: { parallelism: 2 } },
      volumes: ANONYMOUS,
    },
  }),
} satisfies Record<string, App>;

export const SITE = 'shop.example.com';
export const PGDATA = '/var/lib/postgresql/data';

/** `store` has uploads, and `db` has the rows that refer to them. */
export function appWithData(databaseVolume: 'named' | 'anonymous'): App {
  return (version) => ({
    store: {
      ...nodes(version, 1, { route: SITE, 'before-deploy': 'migrate' }),
      depends_on: { db: { condition: 'service_healthy' } },
      volumes: NAMED,
    },
    db: {
      ...database('1'),
      restart: 'always',
      volumes: [{ type: 'volume', target: PGDATA, ...(databaseVolume === 'named' && { source: 'rows' }) }],
    },
  });
}

const own = (name: string): ImageConfig => ({
  Entrypoint: [INIT],
  Labels: {
    'org.opencontainers.image.title': name,
    'org.opencontainers.image.version': VERSION,
    [NAME_HOLDERS_LABEL]: 'supported',
    [SERVICE_NAMES_LABEL]: 'supported',
  },
});

const OWN_IMAGES = ['rollcall/runtime', 'rollcall/haproxy', 'rollcall/monitor', 'rollcall/backup'];

/** The CLI would build or ship these. */
export function addOwnImages({ images, now }: MemoryHost): void {
  for (const name of OWN_IMAGES) images.add(name, own(name), now);
}

/** Gives the balancers' image port holders and a gateway. */
export function addGatewayImage({ images, now }: MemoryHost, gatewayVersion: number): void {
  const { config } = images.get('rollcall/haproxy');
  const Labels = {
    ...config.Labels,
    'rollcall.port-holders': 'supported',
    'rollcall.gateway': `${gatewayVersion}`,
  };
  images.add('rollcall/haproxy', { ...config, Labels }, now);
}

/** Installs the images of a later build of Rollcall. */
export function addUpgradedImages({ images, now }: MemoryHost): void {
  for (const name of OWN_IMAGES) images.add(name, { ...images.get(name).config, Env: ['BUILD=2'] }, now);
}

/** Builds and pulls what the deploy of a version needs. */
export function addImages({ images, now }: MemoryHost, version: string): void {
  const Env = [`VERSION=${version}`, ...(FLAWS.includes(version) ? [`FLAW=${version}`] : [])];
  images.add(`app:${version}`, { Cmd: ['serve'], Env, ExposedPorts: { '80/tcp': {} } }, now);
  images.add('postgres:17', { Cmd: ['postgres'], Healthcheck: { Test: ['CMD', 'healthy'] } }, now);
}

/** The name of another cluster, of its network, its volume and its image. It begins like the app's. */
export const NEIGHBOR = `${CLUSTER}-2`;

export function newHost(): MemoryHost {
  const host = new MemoryHost();
  addOwnImages(host);
  host.networks.set(NEIGHBOR, {});
  const imageId = host.images.add(NEIGHBOR, {}, 0);
  const spec = { image: NEIGHBOR, env: {}, service: 'db', volumes: { '/data': `${NEIGHBOR}:/data` } };
  host.start(host.create(NEIGHBOR, { node: 'db1', role: 'plain', spec, imageId }));
  return host;
}
