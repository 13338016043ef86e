import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ContainerdHost } from './containerd-host.ts';
import { HubMirror } from './hub-mirror.ts';
import { withName } from './named.ts';
import { HTTPD, openSmallApp, type SmallApp } from './small-app.ts';

// The tests build on each other.
let app: SmallApp;
let version = 0;

const NAME = `${'long name '.repeat(12)}ü`;
/** A plain container that saves its state when it stops, like Redis. */
const SAVES = 'trap "echo saved > /tmp/state; exit" TERM; while :; do sleep 0.1; done';
const inWeb = (script: string) => app.terminal.run(`rollcall exec web -- sh -ec '${script}' < /dev/null`);
const kept = async (): Promise<{ id: string; node: string; release: number }[]> =>
  JSON.parse(await app.terminal.run('rollcall files --json'));
const keptNodes = async () => (await kept()).map(({ node, release }) => `${node} ${release}`);

async function deploy({ options = '', web = {}, others = {} } = {}): Promise<string> {
  version += 1;
  const services = {
    web: {
      image: app.image,
      environment: { VERSION: version },
      secrets: ['token'],
      'x-rollcall': { route: '/' },
      ...web,
    },
    ...others,
  };
  const file = { services, secrets: { token: { file: 'token' } }, volumes: { data: {} } };
  await app.write(file, { protect: true });
  return await app.rollcall(`deploy --watch 0 --ready-limit 200 ${options}`);
}

beforeAll(async () => {
  app = await openSmallApp('kept');
  await writeFile(join(app.terminal.directory, 'token'), 'secret');
  expect(await deploy()).toMatch(/exit 0\n$/);
});

afterAll(() => app?.close());

test('a container that has written no file is removed', async () => {
  await inWeb('mkdir empty; echo text > /tmp/a; rm /tmp/a');
  expect(await deploy()).toMatch(/removed \(environment: VERSION\) .*exit 0\n$/s);
  expect(await app.rollcall('files')).toMatch(/^no replaced container .*exit 0\n$/s);
});

test('files in any format and place raise no alarm, and can be downloaded', async () => {
  await inWeb(`mkdir -p cache/a; echo rows > "cache/a/${NAME}"; chmod 640 cache/a/*; ln cache/a/* cache/b; ln -s b cache/c
    echo edited > index.html; echo note > /tmp/note`);
  expect(await deploy()).toMatch(/^[^!]*; its files are kept[^!]*exit 0\n$/);
  expect(await keptNodes()).toEqual(['s2 2']);
  expect(await app.rollcall('files')).toMatch(/^CONTAINER .*\n[\da-f]{12} +web +s2 +2 /);
  expect(JSON.parse(await app.terminal.run('rollcall files web --json')).paths).toEqual([
    `/app/cache/a/${NAME}`,
    '/app/cache/b',
    '/app/cache/c',
    '/app/index.html',
    '/tmp/note',
  ]);

  await app.terminal.run('rollcall files s2 -o all.tar.gz && mkdir all && tar -xf all.tar.gz -C all');
  expect(await app.terminal.run('cd all/app; cat cache/a/* cache/b cache/c index.html ../tmp/note')).toBe(
    'rows\nrows\nrows\nedited\nnote\n',
  );
  expect(await app.terminal.run('stat -c %a all/app/cache/b; ls all')).toBe('640\napp\ntmp\n');
  await app.terminal.run('rollcall files web /tmp -o one.tar');
  expect(await app.terminal.run('tar -tf one.tar')).toBe('tmp/note\n');
  expect(await app.rollcall('files web /etc')).toMatch(/s2 has written nothing at \/etc.*exit 1\n$/s);
  expect(await app.rollcall('files db')).toMatch(/no files are kept for "db".*exit 1\n$/s);
});

test('a kept container is not part of the app, and cannot be started', async () => {
  const [{ id = '' } = {}] = await kept();
  const container = app.stage.docker.getContainer(id);
  await expect(container.start()).rejects.toThrow(/proc/);
  expect(await container.inspect()).toMatchObject({
    State: { Running: false },
    HostConfig: { RestartPolicy: { Name: 'no' } },
  });
  expect(await app.rollcall('ps')).not.toMatch(/s2|LEAVING/);
  expect(await app.rollcall('files web')).toContain('/tmp/note\n');
  expect(await app.rollcall('logs s2')).toMatch(/exit 0\n$/);
});

test('a release that was rolled back keeps its files too', async () => {
  const command = ['sh', '-c', 'echo order > /tmp/order; exit 1'];
  expect(await deploy({ web: { command } })).toMatch(/The app runs release 3\.\nexit 1\n$/);
  expect(await app.rollcall('files web')).toMatch(/release 4\) has written:\n\/tmp\/order\n/);
});

test('more than the limit is marked, and does not displace the other containers', async () => {
  const before = await keptNodes();
  await inWeb('truncate -s 3G model.bin');
  expect(await deploy()).toMatch(/web may lose \/app\/model\.bin.*need confirmation.*exit 1\n$/s);
  const output = await deploy({ options: '--yes' });
  expect(output).toMatch(/are deleted, because .* limits \(2 GB.*exit 0\n$/s);
  expect(output).not.toContain('its files are kept');
  expect(await keptNodes()).toEqual(before);
});

test('a plain container keeps what it writes while it stops', async () => {
  const store = (value: number) => ({
    store: {
      image: app.image,
      command: ['sh', '-c', SAVES],
      environment: { value },
      volumes: ['data:/data'],
    },
  });
  expect(await deploy({ others: store(1) })).toMatch(/exit 0\n$/);
  expect(await deploy({ others: store(2) })).toMatch(/exit 0\n$/);
  expect(await app.rollcall('files store')).toMatch(/has written:\n\/tmp\/state\nexit 0\n$/);
  expect(await keptNodes()).toContain('s2 2');

  expect(await deploy({ others: store(2) })).toMatch(/exit 0\n$/);
  expect(await app.rollcall('releases')).not.toMatch(/^2 /m);
  expect(await keptNodes()).not.toContain('s2 2');
  expect(await kept()).toHaveLength(2);
});

test('down keeps the files, and down --volumes deletes them', async () => {
  await inWeb('echo last > /tmp/last');
  const output = await app.rollcall('down --yes');
  expect(output).toMatch(/outside volumes are kept: see `rollcall files.*exit 0\n$/s);
  expect(output).toMatch(/_data .*run `docker rm [\da-f]{12} [\da-f]{12}`/s);
  expect(await app.rollcall('files web')).toContain('/tmp/last\n');

  expect(await app.rollcall('down --volumes')).toMatch(/kept files of 4 replaced containers.*exit 1\n$/s);
  expect(await app.rollcall('down --volumes --yes')).toMatch(/exit 0\n$/);
  const left = await withName(app.stage.docker, app.name);
  expect(left.filter((each) => /^container|rollcall-(release|kept)/.test(each))).toEqual([]);
});

test('on the containerd image store, the files outlast a rebuild of their image and an image prune', async () => {
  const images = ['rollcall/haproxy', 'rollcall/runtime'];
  const host = await ContainerdHost.start(app.stage, images, await HubMirror.start(app.stage));
  const options = ['--ready-limit', '600', '--watch', '0'];
  const build = (release: number) => host.build('shop', `${HTTPD}\nENV VERSION=${release}`);
  await build(1);
  await host.rollcall('up', '--image', 'shop', '--nodes', '2', ...options);
  await host.docker('exec', 'rollcall-s1', 'sh', '-c', 'echo rows > /app/state');
  await build(2);
  await host.rollcall('deploy', 'shop', ...options);
  await host.docker('image', 'prune', '--all', '--force');

  const [{ id }, ...others] = JSON.parse(await host.rollcall('files', '--json'));
  expect(others).toEqual([]);
  await expect(host.docker('start', id)).rejects.toThrow(/proc/);
  await host.rollcall('files', id, '--output', join(app.terminal.directory, 'containerd.tar'));
  expect(await app.terminal.run('tar -xOf containerd.tar app/state')).toBe('rows\n');
});
