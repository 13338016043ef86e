// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Compose's variables
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Cluster } from '@rollcall/deploy';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { compileApp } from '../file/compile.ts';
import { sourceKey } from '../file/mount-keys.ts';
import { withCopies } from './copies.ts';
import { decideMounts } from './decide.ts';
import { findData } from './find-data.ts';
import { placeMounts } from './place.ts';
import { localPath } from './sources.ts';

const host = 'ssh://deploy@example.com';
let directory: string;
beforeEach(() => {
  const home = mkdtempSync(join(tmpdir(), 'rollcall-mounts-'));
  directory = join(home, 'shop');
  mkdirSync(directory);
  vi.stubEnv('HOME', home).stubEnv('PWD', directory);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(dirname(directory), { recursive: true });
});

function write(path: string, text = 'x') {
  mkdirSync(dirname(join(directory, path)), { recursive: true });
  writeFileSync(join(directory, path), text);
}

/** A project with these `volumes` by service, as Compose prints it. Only `web` has a build. */
function projectWith(volumes: Record<string, string[]>, extension: object = {}, top: object = {}) {
  const documentWith = (resolve: (source: string) => string) => {
    const mount = (text: string) => {
      const [source = '', target, mode] = text
        .replace('${PWD}', directory)
        .replace('${HOME}', dirname(directory))
        .split(':');
      if (!target) return { type: 'volume', target: source };
      if (/^\w/.test(source)) return { type: 'volume', source, target };
      return { type: 'bind', source: resolve(source), target, read_only: mode === 'ro' };
    };
    const services = Object.entries({ web: [], ...volumes }).map(([name, list]) => [
      name,
      {
        ...(name === 'web' ? { build: { context: directory }, 'x-rollcall': {} } : { image: name }),
        volumes: list.map(mount),
      },
    ]);
    return { name: 'shop', services: Object.fromEntries(services), 'x-rollcall': extension, ...top };
  };
  const files = [{ path: 'compose.yaml', text: JSON.stringify(volumes) }];
  const read = async () => ({ document: documentWith((source) => source), warnings: [] });
  return [documentWith((source) => localPath(source, directory)), { directory, files, read }] as const;
}

async function place(volumes: Record<string, string[]>, extension: object, top = {}, isRemote = true) {
  const [document, project] = projectWith(volumes, extension, top);
  const { app, problems } = compileApp(document);
  if (!app) throw new Error(JSON.stringify(problems));
  return await placeMounts(app, document, project, isRemote);
}

it('gives all spellings of a path one key', () => {
  const names = fc.array(fc.stringMatching(/^\.?[a-z][a-z .]{0,5}$/), { minLength: 1 });
  const spelling = [
    fc.constantFrom('', './', '${PWD}/', 'x/../'),
    fc.constantFrom('/', '//', '\\', '/./'),
  ] as const;
  fc.assert(
    fc.property(names, ...spelling, (parts, start, separator) => {
      expect(sourceKey(start + parts.join(separator) + separator)).toBe(`./${parts.join('/')}`);
    }),
  );
});

describe('init', () => {
  it.each([
    ['./nginx.conf:/etc/nginx/nginx.conf', 'nginx.conf', { './nginx.conf': 'config' }],
    ['./db:/docker-entrypoint-initdb.d', 'db/1.sql', { './db': 'config' }],
    ['${PWD}/conf:/conf', 'conf/a', { './conf': 'config' }],
    ['../shared:/shared:ro', '../shared/a', { '../shared': 'config' }],
    ['./src:/var/www/html', 'src/uploads/.gitkeep', { './src': 'config', './src/uploads': 'data' }],
    ['./pg:/var/lib/postgresql/data', 'pg/a', { './pg': 'data' }],
    ['./x:/x', 'x/PG_VERSION', { './x': 'data' }],
    ['./x:/x', 'x/.gitkeep', { './x': 'data' }],
    ['./x:/x', 'other', { './x': 'data' }],
    ['./ignored:/x', 'ignored/a', { './ignored': 'data' }],
    ['./dist:/usr/share/nginx/html', 'dist/a', { './dist': 'config' }],
    ['./acme.json:/acme.json', 'acme.json', { './acme.json': 'data-file' }],
    ['~/.ssh:/root/.ssh:ro', '../.ssh/id', { '~/.ssh': '/home/deploy/.ssh' }],
    ['${HOME}/data:/data', 'other', { '~/data': '/home/deploy/data' }],
    ['/srv/x:/x', 'other', {}],
  ])('decides %s, given %s', async (volume, file, expected) => {
    write(file);
    write('.gitignore', 'ignored/\ndist\n');
    execFileSync('git', ['init', '--quiet'], { cwd: directory });
    const { mounts, directory: onServer } = await decideMounts(...projectWith({ stock: [volume] }, { host }));
    expect(mounts).toEqual(expected);
    const written = { host, mounts, directory: onServer };
    expect((await place({ stock: [volume] }, written)).problems).toEqual([]);
    expect(await decideMounts(...projectWith({ stock: [volume] }, written))).toEqual({
      mounts: {},
      warnings: [],
    });
  });

  it.each([
    ['.:/app', 'WORKDIR /app\nCOPY . .', 'development'],
    ['./src:/app/src', 'COPY [".", "/app/"]', 'development'],
    ['.:/app', 'WORKDIR /app\nCOPY src src', 'development'],
    ['.:/app', 'COPY . /src\nFROM b\nCOPY --from=0 /server /server', 'development'],
    ['.:/app', 'WORKDIR /app\nCOPY requirements.txt .', 'config'],
    ['./src:/etc/app', 'COPY . /app', 'config'],
    ['.:/app', 'COPY . /app\nFROM b\nCOPY --from=tools /bin/a /bin', 'config'],
  ])('decides %s for the Dockerfile %j', async (volume, steps, expected) => {
    write('src/a');
    write('Dockerfile', `FROM a\n${steps}`);
    const { mounts, warnings } = await decideMounts(...projectWith({ web: [volume] }));
    expect(Object.values(mounts)).toEqual([expected]);
    if (expected === 'development') expect(warnings).toEqual([]);
  });

  it('keeps code for a stock image, and uploads for the app that writes them', async () => {
    write('Dockerfile', 'FROM a\nCOPY . /app');
    const volumes = {
      web: ['.:/app', '/app/node_modules'],
      cron: ['.:/app'],
      nginx: ['./media:/media:ro'],
      db: ['./pg:/pg'],
    };
    const { mounts } = await decideMounts(...projectWith(volumes));
    expect(mounts['.']).toEqual({ web: 'development', cron: 'config' });
    const { app } = await place(volumes, { mounts, directory: '/srv/shop' });
    expect(app.services[0]?.spec.volumes).toEqual({ '/app/media': '/srv/shop/media:/app/media' });
  });
});

describe('deploy', () => {
  it.each(['./a', '${PWD}/a', '${PWD}/../a', '~/a', '${HOME}/a', '../a'])(
    'needs a decision for %s only with a server',
    async (source) => {
      const volumes = { web: [`${source}:/a`] };
      expect(String((await place(volumes, {})).problems[0]?.reason)).toContain('not on the server');
      expect(await place(volumes, {}, {}, false)).toMatchObject({ problems: [], configs: [], data: [] });
    },
  );

  it('takes a written absolute path for one on the server', async () => {
    expect((await place({ web: [`${directory}/a:/a`] }, {})).problems).toEqual([]);
  });

  it("moves a volume's device to the server", async () => {
    const volumes = { pg: { name: 'shop_pg', driver_opts: { type: 'none', o: 'bind', device: './pg' } } };
    const { app } = await place(
      { db: ['pg:/pg'] },
      { directory: '/srv/shop', mounts: { pg: 'data' } },
      { volumes },
    );
    expect(app.volumes[0]?.driverOptions?.['device']).toBe('/srv/shop/pg');
  });

  it('rejects configuration that is missing or too large', async () => {
    write('large');
    truncateSync(join(directory, 'large'), 2 ** 36);
    const { problems } = await place(
      { web: ['./a:/a', './large:/b'] },
      { mounts: { a: 'config', large: 'config' } },
    );
    expect(problems.map(({ reason }) => reason).join()).toMatch(/does not exist.*exceeds 100 MiB/);
  });

  it('names a copy after its content and modes, but not after data, Git or the umask', async () => {
    const volume = async () => {
      const { configs } = await place(
        { web: ['.:/app'] },
        { mounts: { '.': 'config', uploads: '/srv/uploads' } },
      );
      const inputs = { cluster: 'shop', configs, secrets: new Map(), ownerOf: () => undefined };
      return withCopies([{ image: 'a', env: {}, service: 'web' }], inputs).copies[0]?.volume;
    };
    write('a');
    chmodSync(join(directory, 'a'), 0o644);
    const first = await volume();
    write('uploads/photo');
    write('.git/HEAD');
    chmodSync(join(directory, 'a'), 0o664);
    expect(await volume()).toBe(first);
    chmodSync(join(directory, 'a'), 0o755);
    expect(await volume()).not.toBe(first);
  });
});

describe('a move from Compose', () => {
  const composed = {
    labels: {
      'com.docker.compose.project': 'old',
      'com.docker.compose.service': 'db',
      'com.docker.compose.project.working_dir': '/apps/old',
    },
    mounts: [{ type: 'bind', source: '/apps/old/pg', path: '/pg' }],
  };
  async function find(paths: string[], all: object[] = [], image?: string) {
    const engine = {
      host,
      hostFiles: { exists: async (path: string) => paths.includes(path) },
      imageId: async () => image,
    };
    const placed = await place({ db: ['./pg:/pg'] }, { directory: '/srv/shop', mounts: { pg: 'data' } });
    return await findData(placed, directory, {
      name: 'shop',
      engine,
      all,
      containers: [],
    } as unknown as Cluster);
  }

  it('stops if the data is elsewhere, with or without its container', async () => {
    await expect(find(['/apps/old/pg'], [composed])).rejects.toThrow('the server has /apps/old/pg');
    await expect(find(['/home/deploy/shop/pg'])).rejects.toThrow('the server has /home/deploy/shop/pg');
  });

  it('needs a confirmation if the app may have other data, but not on a new server', async () => {
    expect((await find(['/srv/shop/pg'], [composed])).risks).toHaveLength(1);
    expect((await find([], [], 'sha256:1')).risks).toHaveLength(1);
    expect(await find([])).toMatchObject({ risks: [], missing: [{ hostPath: '/srv/shop/pg' }] });
  });
});
