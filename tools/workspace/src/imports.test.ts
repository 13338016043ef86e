import { spawnSync } from 'node:child_process';
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

const workspace = fileURLToPath(new URL('../../..', import.meta.url));

/** The imports of `to`, a package or a built-in module, in package `from` that the workspace's linter rejects. */
async function rejected(imports: [from: string, to: string][]): Promise<[string, string][]> {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  await cp(join(workspace, 'biome.json'), join(directory, 'biome.json'));
  const fileOf = (from: string, to: string) => `packages/${from}/src/${to.replace(':', '-')}.ts`;
  for (const [from, to] of imports) {
    const file = join(directory, fileOf(from, to));
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, `export * from '${to.startsWith('node:') ? to : `@rollcall/${to}`}';\n`);
  }
  const { stdout } = spawnSync(
    join(workspace, 'node_modules/.bin/biome'),
    [
      'lint',
      '--vcs-enabled=false',
      '--only=style/noRestrictedImports',
      '--reporter=github',
      '--max-diagnostics=none',
    ],
    { cwd: directory, encoding: 'utf8' },
  );
  return imports.filter(([from, to]) => stdout.includes(`/${fileOf(from, to)},`));
}

test('packages import only packages of lower layers', async () => {
  const wrong: [string, string][] = [
    ['supervision', 'membership'],
    ['membership', 'templating'],
    ['templating', 'supervision'],
    ['log-shipping', 'supervision'],
    ['supervision', 'handler'],
    ['certificates', 'membership'],
    ['certificates', 'haproxy-handler'],
    ['schedule', 'handler'],
    ['membership', 'cli'],
    ['service-settings', 'haproxy-handler'],
    ['docker', 'images'],
    ['images', 'cli'],
    ['deploy', 'drivers'],
    ['deploy', 'images'],
    ['deploy', 'cli'],
    ['drivers', 'app-file'],
    ['app-file', 'cli'],
    ['haproxy-handler', 'deploy'],
    ['handler', 'haproxy-handler'],
    ['handler', 'cli'],
    ['handler', 'backend'],
    ['supervision', 'backend'],
    ['backend', 'webapp-handler'],
    ['backend', 'conformance'],
    ['conformance', 'webapp-handler'],
    ['backend', 'cli'],
    ['haproxy-handler', 'webapp-handler'],
    ['webapp-handler', 'haproxy-handler'],
    ['webapp-handler', 'cli'],
    ['backup', 'deploy'],
    ['monitor', 'haproxy-handler'],
  ];
  const right: [string, string][] = [
    ['handler', 'supervision'],
    ['handler', 'membership'],
    ['handler', 'templating'],
    ['handler', 'log-shipping'],
    ['haproxy-handler', 'handler'],
    ['haproxy-handler', 'certificates'],
    ['haproxy-handler', 'templating'],
    ['backend', 'handler'],
    ['backend', 'schedule'],
    ['conformance', 'handler'],
    ['webapp-handler', 'conformance'],
    ['backend', 'membership'],
    ['backend', 'supervision'],
    ['webapp-handler', 'backend'],
    ['webapp-handler', 'membership'],
    ['cli', 'webapp-handler'],
    ['service-settings', 'membership'],
    ['images', 'docker'],
    ['drivers', 'deploy'],
    ['app-file', 'drivers'],
    ['cli', 'app-file'],
    ['cli', 'backend'],
    ['cli', 'handler'],
  ];
  expect(await rejected([...right, ...wrong])).toEqual(wrong);
});

test('deploy imports no module that performs I/O', async () => {
  const wrong = ['node:fs', 'node:fs/promises', 'node:child_process', 'node:http', 'node:net', 'docker'].map(
    (to): [string, string] => ['deploy', to],
  );
  expect(await rejected([['deploy', 'node:path'], ['drivers', 'node:fs'], ...wrong])).toEqual(wrong);
});
