// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Compose's variables
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { readData } from '../../../app-file/src/init/yaml-text.ts';
import { rollcall } from '../cli.ts';
import { recordingHost } from './test-host.ts';

let directory: string;
beforeEach(async () => {
  directory = join(await mkdtemp(join(tmpdir(), 'rollcall-init-')), 'My Shop');
  await mkdir(directory);
  // These tests must not depend on whether Compose is installed.
  vi.stubEnv('PATH', directory);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(dirname(directory), { recursive: true });
});

const write = (name: string, content: string | Buffer) => writeFile(join(directory, name), content);
const read = (name = 'compose.yaml') => readFile(join(directory, name), 'utf8');

async function init(...words: string[]) {
  const host = recordingHost({ directory });
  return { code: await rollcall(['init', ...words], host), text: host.text() };
}

it('writes a file for a Dockerfile, and warns about a .env in the image', async () => {
  await write('Dockerfile', 'FROM node\nCOPY . .\nEXPOSE 3000\n');
  await write('.env', 'TOKEN=secret\n');
  const { text } = await init('--host', 'deploy@example.com', '--route', 'example.com', '--https');
  expect(text).toContain('Add the line .env to .dockerignore.');
  expect(text).toMatch(/Fix these problems before you deploy:\n {2}Docker Compose 2 or newer is required/);
  expect(await read()).toBe(`name: myshop
services:
  web:
    build: .
    env_file: .env
    x-rollcall:
      route: example.com
      port: 3000
x-rollcall:
  host: ssh://deploy@example.com
  protect: true
  bind: all
  https: true
`);
});

it.each([
  ['', true],
  ['    healthcheck: { test: exit 0 }\n', false],
])('recommends a health check for a service with %j: %s', async (key, isRecommended) => {
  await write('compose.yaml', `services:\n  web:\n    image: shop\n    ports: ['80:8000']\n${key}`);
  const { code, text } = await init();
  expect(code).toBe(0);
  expect(text.includes('Set x-rollcall.check')).toBe(isRecommended);
});

it('suggests backups for a database on a server', async () => {
  await write(
    'compose.yaml',
    'services: { web: { image: shop, ports: [80:8000] }, db: { image: postgres:18 } }',
  );
  expect((await init()).text).not.toContain('backup');
  expect((await init('--host', 'deploy@example.com')).text).toContain('services: { db: postgres }');
});

const BEFORE = `# The shop
x-app: &app
    build: .

services:
    web:
        <<: *app
        ports:
        - "\${PORT:-80}:8000"   # public
        depends_on: { migrate: { condition: service_completed_successfully } }

    # Background tasks
    jobs:
        <<: *app
        command: 'work'
    migrate: *app
    db:
        container_name: db
        image: postgres:17
        ports: [5432]
`;
const AFTER = `# The shop
name: myshop
x-app: &app
    build: .

services:
    web:
        <<: *app
        ports:
        - "\${PORT:-80}:8000"   # public
        depends_on: { migrate: { condition: service_completed_successfully } }
        x-rollcall:
            route: /
            port: 8000

    # Background tasks
    jobs:
        <<: *app
        command: 'work'
        x-rollcall:
            port: none
    migrate: *app
    db:
        container_name: db
        image: postgres:17
        ports: [5432]
`;

it.each<[string, (text: string) => Buffer]>([
  ['LF', (text) => Buffer.from(text)],
  ['a BOM and CRLF', (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`)],
  ['UTF-16', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ['no final line ending', (text) => Buffer.from(text.trimEnd())],
])('completes a file with %s once, and keeps the rest of it', async (_, save) => {
  await write('docker-compose.yml', save(BEFORE));
  expect((await init()).text).toContain('Updated docker-compose.yml');
  expect((await init()).text).toContain('docker-compose.yml needs no changes');
  expect(await read('docker-compose.yml')).toBe(String(save(AFTER)));
});

it('changes only the given values of a completed file', async () => {
  await write('compose.yaml', AFTER);
  await init('--route', '*.example.com,example.com');
  expect(await read()).toBe(AFTER.replace('route: /', 'route: "*.example.com, example.com"'));
});

it('keeps other services as reachable as they were', async () => {
  await write(
    'compose.yaml',
    `services:
  api: { build: api, ports: ['8081:80'] }
  admin: { build: admin, ports: ['127.0.0.1:8082:80'] }
  proxy: { image: nginx, ports: ['81:81', '80:80'] }
  cache: { build: { dockerfile_inline: FROM redis }, ports: ['6379:6379'] }`,
  );
  expect((await init('--route', '/')).text).toContain('Only `docker compose up` publishes port 81 of proxy.');
  const { services } = readData(await read()) as { services: Record<string, object> };
  expect(services).toEqual({
    api: { build: 'api', ports: ['8081:80'], 'x-rollcall': { route: 'tcp:8081', port: 80 } },
    admin: { build: 'admin', ports: ['127.0.0.1:8082:80'] },
    proxy: { image: 'nginx', ports: ['81:81', '80:80'], 'x-rollcall': { route: '/', port: 80 } },
    cache: { build: { dockerfile_inline: 'FROM redis' }, ports: ['6379:6379'] },
  });
});

it('does not let a worker inherit the route of the service that it is merged with', async () => {
  await write(
    'compose.yaml',
    'services:\n  web: &web\n    build: .\n    ports: [80]\n  jobs:\n    <<: *web\n    ports: []\n    command: work\n',
  );
  await init();
  const { services } = readData(await read()) as { services: Record<string, Record<string, unknown>> };
  expect(services['jobs']?.['x-rollcall']).toEqual({ port: 'none' });
});

it('warns that a service on the loopback address becomes public', async () => {
  await write('compose.yaml', 'services: { web: { build: ., ports: [127.0.0.1:8000:8000] } }');
  const { text } = await init('--host', 'deploy@example.com');
  expect(text).toContain('web was published only on 127.0.0.1. On a server, its route / is public.');
});

const HOST = ['--host', 'deploy@example.com'];
const SITE = 'services:\n  web: { image: shop, ports: [80] }\n';

it.each([
  ['\n      - 6379:6379 # cache', '\n      - "127.0.0.1:6379:6379" # cache'],
  [" [53/udp, '127.0.0.1:1:1', 7-9:7-9]", ` ["127.0.0.1::53/udp", '127.0.0.1:1:1', "127.0.0.1:7-9:7-9"]`],
  [" ['0.0.0.0:1:1', '[::]:1:1', '10.0.0.5:2:2']", ' ["127.0.0.1:1:1", "[::1]:1:1", "127.0.0.1:2:2"]'],
  [" ['${A:-${B:-1}}:1', '${C:-2:2}']", ' ["127.0.0.1:${A:-${B:-1}}:1", "127.0.0.1:${C:-2:2}"]'],
  [" ['${A:-0.0.0.0:1}:1', '${B:-127.0.0.1:2}:2']", ` ["\${A:-127.0.0.1:1}:1", '\${B:-127.0.0.1:2}:2']`],
  [" ['${OPEN:-127.0.0.1}:1:1']", ' ["127.0.0.1:1:1"]'],
  ['\n      - target: 1', '\n      - target: 1\n        host_ip: "127.0.0.1"'],
  [' [{ target: 1, host_ip: 0.0.0.0 }]', ' [{ target: 1, host_ip: "127.0.0.1" }]'],
  [' *shared', ' ["127.0.0.1::1","127.0.0.1::2"]'],
  [
    ' &own [1]\n  copy: { image: redis, ports: *own }',
    ' &own ["127.0.0.1::1"]\n  copy: { image: redis, ports: *own }',
  ],
])('closes the ports %j for a server', async (before, after) => {
  await write('.env', '\uFEFFOPEN=0.0.0.0 # for my phone\r\n');
  await write(
    'compose.yaml',
    `x-ports: &shared [1, 2]\n${SITE}  db:\n    image: redis\n    ports:${before}\n`,
  );
  expect((await init(...HOST)).text).toMatch(/services.db.ports: .* \(not public\)/);
  expect(await read()).toContain(`    ports:${after}\n`);
  expect((await init(...HOST)).text).toContain('needs no changes');
});

it('closes inherited ports, and those of an override file', async () => {
  await write('compose.yaml', `x-db: &db { image: redis, ports: [1] }\n${SITE}  db: *db\n`);
  const override = (port: string) =>
    `services:\r\n  web:\r\n  db:\r\n    ports: !override [${port}]\r\n  mail: { image: mailpit, ports: [${port}] }\r\n`;
  await write('compose.override.yaml', override('2:2'));
  expect((await init(...HOST)).text).toContain(
    'Updated compose.override.yaml:\n  services.db.ports: 2:2 -> 127.0.0.1:2:2',
  );
  expect(readData(await read())).toHaveProperty('services.db.ports', ['127.0.0.1::1']);
  expect(await read('compose.override.yaml')).toBe(override('"127.0.0.1:2:2"'));
});

it.each([false, true])(
  'gives no other service a route on a server; after a local run: %s',
  async (wasLocal) => {
    await write(
      'compose.yaml',
      'services:\n  api: { build: api, ports: [8081:80] }\n  web: { build: ., ports: [80:80] }',
    );
    if (wasLocal) await init();
    expect((await init(...HOST)).text).toContain('Only other services can reach api.');
    expect(await read()).not.toContain('tcp:');
    await init('--route', 'a.test');
    expect(readData(await read())).toHaveProperty('services.web.x-rollcall.route', 'a.test');
  },
);

it("keeps the user's bind and protect, and without --host the ports that were opened since", async () => {
  const text = `x-rollcall: { host: a@b, bind: '::', protect: false }
services: { web: { image: shop, x-rollcall: { route: / } }, mqtt: { image: broker, ports: [1883] } }`;
  await write('compose.yaml', text);
  expect((await init()).text).toContain('needs no changes');
  await init(...HOST);
  expect(await read()).toContain("bind: '::', protect: false");
});

it.each([
  ['image: adminer, ports: [127.0.0.1:8080:8080]', 'image: nginx, ports: [8000:80]', 80],
  ['image: dpage/pgadmin4, ports: [80:80]', 'image: shop, ports: [127.0.0.1:8000:81]', 81],
  ['image: tool, ports: [127.0.0.1:8080:8080]', 'image: shop, ports: [8000:81]', 81],
  ['image: tool, ports: [127.0.0.1:80:80]', 'image: shop, ports: [8000:81]', 81],
  ['build: ., ports: [3000:3000]', 'image: nginx, ports: [8000:80], depends_on: [other]', 80],
  ["build: a, ports: ['${BIND:-127.0.0.1:8000}:3000']", "build: b, ports: ['${MAP:-8001:81}']", 81],
  ['build: ., ports: [9000:9000]', 'image: nginx, ports: [8000:80]', 80],
  ['image: a, ports: [514:514], depends_on: [site]', 'image: a, ports: [8000:8000]', 8000],
  ['image: redis', 'image: n8nio/n8n, ports: [5678:5678]', 5678],
  ['image: search, ports: [7700:7700]', 'build: ., expose: [81]', 81],
  ['image: redis', 'build: ., ports: [53:53/udp, 127.0.0.1:9229:9229, "8000:${P:-81}"]', '${P:-81}'],
  ['image: redis', 'image: shop, ports: [8000-8001:81-82]', 81],
])('routes past { %s } to { %s }', async (other, site, port) => {
  await write('compose.yaml', `services:\n  other: { ${other} }\n  site: { ${site} }\n`);
  await init(...HOST);
  expect(readData(await read())).toHaveProperty('services.site.x-rollcall', { route: '/', port });
});

it('finds the site by an enabled profile, and by a port in the override file', async () => {
  await write('.env', 'export COMPOSE_PROFILES=db,site\n');
  await write(
    'compose.yaml',
    'services:\n  docs: { build: a, profiles: [docs], ports: [80:80] }\n  site: { image: b, profiles: [site] }',
  );
  await write('compose.override.yaml', 'services: { site: { ports: [8000:81] } }');
  await init(...HOST);
  expect(readData(await read())).toHaveProperty('services.site.x-rollcall', { route: '/', port: 81 });
});

const WEB = 'services:\n  web:\n    build: .\n';
const ROUTE = ['--service', 'web', '--route', 'a.test'];
const BY_HAND = 'services.web.x-rollcall.route: a.test';

it.each([
  [`${WEB}    x-rollcall:\n      route:\n      - b.test\n      port: 80`, ROUTE, BY_HAND],
  [`x-rollcall: &a\n${WEB}`, ['--host', 'a@b'], 'x-rollcall.host: ssh://a@b'],
  ['services:\n  web: [', [], 'is not valid YAML'],
  ['volumes: {}', [], 'does not define services'],
  ['include: [other.yaml]', [], 'other.yaml cannot be read'],
  [`${WEB}    profiles: [site]`, [], 'Choose one with --profile: site.'],
  [WEB, ['--env-file', '.'], 'is not a regular file'],
  ['services: { db: { image: mysql, ports: [3306] } }', ['--route', '/'], 'Choose one with --service: db.'],
  [
    'services: { ui: { image: adminer, ports: [80:8080] } }',
    ['--route', '/'],
    'Choose one with --service: ui.',
  ],
  [`${SITE}  admin: { build: ., ports: [127.0.0.1:81:81] }`, HOST, '--service admin or --service web'],
  [BEFORE, ['--service', 'job'], 'did you mean'],
  [BEFORE, ['--https'], '--https requires a route with a host name'],
])('leaves %j untouched with %j', async (before, words, message) => {
  await write('compose.yaml', before);
  const { code, text } = await init(...words);
  expect([code === 0, text]).toEqual([false, expect.stringContaining(message)]);
  expect(await read()).toBe(before);
});

it("names production's env file for a server, and prints both files", async () => {
  await write('Dockerfile', 'FROM node\nCOPY . .\nEXPOSE 3000\n');
  for (const name of ['.env', '.env.production']) await write(name, 'TOKEN=secret\n');
  const { text } = await init('--host', 'deploy@example.com');
  expect(text).toContain(
    'x-rollcall.env-file: ".env.production" (replaces .env in a deploy)\n  services.web.env_file: .env\n',
  );
  expect(text).toContain('Add the line .env.production to .dockerignore.');
  expect(readData(await read())).toHaveProperty(['x-rollcall', 'env-file'], '.env.production');
});
