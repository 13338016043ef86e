import { cp, mkdir, readdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { outerEnvironment, Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BareHost } from './bare-host.ts';
import { commandsBelow } from './guide.ts';
import { workspace } from './packed.ts';
import { Terminal } from './terminal.ts';

/** All that `rollcall images save` has. */
const IMAGES = ['haproxy', 'webapp', 'sidecar', 'runtime', 'backup', 'monitor'];
const WEB_PORT = 8080;
/** For a whole `npm install` and build, or for packages of Debian's and the images, on a busy machine. */
const LIMIT_MS = 1_500_000;

let stage: Stage;
let host: BareHost;
/** Outside of the workspace, with a home directory that has nothing else. */
let user: Terminal;
/** Of the README. */
let first: string[];
let last: string[];

beforeAll(async () => {
  const page = await readFile(join(workspace, 'README.md'), 'utf8');
  [first = [], last = []] = ['Install and run', 'Uninstall'].map((heading) =>
    commandsBelow(page, heading).map(({ line }) => line),
  );
  stage = await Stage.open('install');
  host = await BareHost.start(stage, WEB_PORT);
  const { version } = JSON.parse(await readFile(join(workspace, 'package.json'), 'utf8'));
  for (const name of IMAGES) await host.publish(`rollcall/${name}`, version);
  const home = join(await stage.directory(), 'home');
  await mkdir(home);
  // The package is assembled from the bundles that Nx has already built from the same sources.
  const nx = await stage.directory();
  await cp(join(workspace, '.nx'), nx, { recursive: true });
  user = await Terminal.open(home, {
    HOME: home,
    PATH: `${home}/npm/bin:${outerEnvironment()['PATH']}`,
    npm_config_prefix: join(home, 'npm'),
    npm_config_cache: process.env['npm_config_cache'] ?? join(homedir(), '.npm'),
    npm_config_prefer_offline: 'true',
    NX_CACHE_DIRECTORY: join(nx, 'cache'),
    NX_WORKSPACE_DATA_DIRECTORY: join(nx, 'workspace-data'),
    DOCKER_HOST: host.engine,
    ROLLCALL_REGISTRY: host.registry,
  });
}, LIMIT_MS);
afterAll(() => stage?.close());

/** Commits the workspace as it is to a new repository: it may be no repository itself, or another user's. */
async function gitAddress(): Promise<string> {
  const repository = await stage.directory();
  const git = `git --git-dir=${repository}/.git --work-tree=${workspace}`;
  await user.run(`git init --quiet ${repository}`);
  await user.run(`${git} add --all ${workspace}`);
  await user.run(`${git} -c user.name=test -c user.email=test@example.com commit --quiet --message=test`);
  return `git+file://${repository}`;
}

/** Runs the README's first command. @param given the package, as npm takes it */
async function installWith(given: string): Promise<void> {
  await user.type({ line: (first[0] ?? '').replace(/\S+$/, given), answer: undefined });
}

/** Runs the two after it. @param settings variables, as a shell takes them before a command */
async function serve(settings = ''): Promise<void> {
  const [, up, ask = ''] = first;
  await user.type({ line: `${settings}${up} --nodes 1 --bind 0.0.0.0 --ready-limit 600`, answer: undefined });
  await user.type({ line: ask.replace(/http\S+/, host.url), answer: '"host":' });
}

async function filesAtHome(): Promise<string[]> {
  const entries = await readdir(user.directory, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => !entry.isDirectory())
    .map(({ name }) => name)
    .sort();
}

test(
  'installed from a git address, it serves an app with images that it pulls',
  async () => {
    await installWith(await gitAddress());
    await serve();
    // The images are from the workspace, so both directories must arrive at the same digests.
    expect(await user.run('rollcall ps 2>&1')).not.toContain('upgrade');
  },
  LIMIT_MS,
);

test('an uninstall leaves nothing on the engine and at home', async () => {
  await user.run('npm pack "$(npm root -g)/rollcall/dist"');
  await user.run('rollcall images save images.tar');
  for (const line of last) await user.run(line);
  expect(await host.leftovers()).toEqual([]);
  expect(await filesAtHome()).toEqual(['images.tar', expect.stringMatching(/^rollcall-.*\.tgz$/)]);
});

test('installed from a file, it serves an app with images from a file', async () => {
  await installWith('./rollcall-*.tgz');
  await user.run('rollcall images load images.tar');
  await serve('ROLLCALL_REGISTRY= ');
  expect(await user.run('npx --yes ./rollcall-*.tgz --version')).toMatch(/^\d+\.\d+\.\d+/);
});
