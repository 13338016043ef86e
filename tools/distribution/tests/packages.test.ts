import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { checkPackage } from '@arethetypeswrong/core';
import { Stage, threeFreePorts } from '@rollcall/testkit';
import { publint } from 'publint';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { commandsBelow, commandsOf, filesOf } from './guide.ts';
import { randomLetters, removeNamed } from './named.ts';
import { type PackedPackage, readPacked, workspace } from './packed.ts';
import { reachableSources } from './reachable.ts';
import { Terminal } from './terminal.ts';
import { copyWorkspace } from './workspace-copy.ts';

/** The packages are ES modules: CommonJS and older module resolutions are not supported. */
const SUPPORTED = ['node16-esm', 'bundler'];

/** Fewer requests to the registry. Scripts would compile optional parts of the Docker client for a minute. */
const INSTALL_OPTIONS = ' --prefer-offline --no-audit --no-fund --ignore-scripts';

/** Part of every name that the page's commands create. */
const own = randomLetters();
let stage: Stage;
let page: string;
/** The directory with the tarballs. */
let packed: string;
/** In the clone. */
let clone: Terminal;
/** In the workspace that uses the packages. */
let consumer: Terminal;

beforeAll(async () => {
  stage = await Stage.open('packages');
  const directory = await stage.directory();
  page = await uniquePage();
  packed = join(directory, 'packed');
  clone = await Terminal.open(await copyWorkspace(stage), { PACKED: packed });
  consumer = await Terminal.open(join(directory, 'greeter'), { PACKED: packed });
});
afterAll(async () => {
  if (stage) await removeNamed(stage.docker, own);
  await stage?.close();
});

/** docs/guides/extend/npm-packages.md with unique names and free ports. */
async function uniquePage(): Promise<string> {
  const text = await readFile(join(workspace, 'docs/guides/extend/npm-packages.md'), 'utf8');
  const [http, stats] = await threeFreePorts();
  return text
    .replaceAll(/\bgreeter\b/g, `greeter${own}`)
    .replaceAll('8090', http)
    .replaceAll('1946', stats);
}

test('the packages are packed in the clone', async () => {
  for (const command of commandsBelow(page, 'Get the packages')) await clone.type(command);
});

describe('every package', () => {
  let packages: PackedPackage[];
  beforeAll(async () => {
    packages = await readPacked(packed);
  });

  /** The problems that `check` finds, by the package's name. */
  async function problems(
    check: (packed: PackedPackage) => Promise<unknown[]>,
  ): Promise<Record<string, unknown>> {
    const found = await Promise.all(packages.map(async (each) => [each.name, await check(each)] as const));
    return Object.fromEntries(found.filter(([, list]) => list.length > 0));
  }

  test('has no problem that publint knows', async () => {
    const found = await problems(async ({ tarball }) => {
      return (await publint({ pack: { tarball: tarball.buffer }, strict: true })).messages;
    });
    expect(found).toEqual({});
  });

  test('has types that TypeScript finds with the resolutions nodenext and bundler', async () => {
    const found = await problems(async ({ contents }) => {
      const result = await checkPackage(contents);
      if (!result.types) return ['no types'];
      return result.problems.filter(
        (problem) => !('resolutionKind' in problem) || SUPPORTED.includes(problem.resolutionKind),
      );
    });
    expect(found).toEqual({});
  });

  test('has a README and a license', async () => {
    const license = await readFile(join(workspace, 'LICENSE'), 'utf8');
    const found = await problems(async ({ files, directory }) => {
      const missing = ['LICENSE', 'README.md', 'dist/index.js', 'dist/index.d.ts'].filter(
        (file) => !files.includes(file),
      );
      const own = await readFile(join(directory, 'LICENSE'), 'utf8').catch(() => undefined);
      return own === license ? missing : [...missing, "LICENSE is not the workspace's"];
    });
    expect(found).toEqual({});
  });

  test('has exactly the sources and types that its entry points need', async () => {
    const found = await problems(async ({ files, directory }) => {
      const sources = await reachableSources(directory);
      const types = sources
        .filter((path) => path.endsWith('.ts') && !path.endsWith('.d.ts'))
        .map((path) => path.replace(/\.ts$/, '.d.ts'));
      const wanted = [...sources.map((path) => `src/${path}`), ...types.map((path) => `dist/${path}`)];
      const carried = files.filter((file) => file.startsWith('src/') || file.endsWith('.d.ts'));
      return [
        ...wanted.filter((file) => !carried.includes(file)).map((file) => `missing: ${file}`),
        ...carried.filter((file) => !wanted.includes(file)).map((file) => `too many: ${file}`),
      ];
    });
    expect(found, 'put what is too many into "files" of its package.json with a ! before it').toEqual({});
  });

  test('depends on other packages of the same version', async () => {
    const found = await problems(async ({ directory }) => {
      const { version, dependencies = {} } = JSON.parse(
        await readFile(join(directory, 'package.json'), 'utf8'),
      );
      const ours = Object.entries(dependencies).filter(([name]) => name.startsWith('@rollcall/'));
      return ours.filter(([, range]) => range !== version);
    });
    expect(found).toEqual({});
  });
});

test("a workspace of the page's files is bundled, checked and built with the packages", async () => {
  for (const [path, text] of Object.entries(filesOf(page))) {
    const file = join(consumer.directory, path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text);
  }
  for (const command of commandsBelow(page, 'Build')) {
    const installs = command.line.startsWith('npm install');
    await consumer.type(command, installs ? INSTALL_OPTIONS : '');
  }
});

test('Node can import every installed package', async () => {
  const names = (await readdir(join(workspace, 'packages'))).map((name) => `import('@rollcall/${name}')`);
  await consumer.run(`node --input-type=module --eval "await Promise.all([${names}])"`);
  expect(await consumer.run('npx rollcall --version')).toMatch(/^\d+\.\d+\.\d+\n$/);
});

test('TypeScript finds the types when it resolves modules as bundlers do', async () => {
  await consumer.run('npx tsc --module esnext --moduleResolution bundler --skipLibCheck');
});

test('nodes of the new type join a cluster and answer through its balancer', async () => {
  for (const command of commandsBelow(page, 'Run')) {
    await consumer.type(command, command.line.includes('rollcall up') ? ' --ready-limit 600' : '');
  }
});

test('every command of the page was run', () => {
  expect(commandsOf(page).map(({ line }) => line)).toEqual([...clone.typed, ...consumer.typed]);
});
