/** A program with a custom engine that has only the members of version 0.1. The type check compiles it. */
import { dirname } from 'node:path';
import { connect, type Engine, rollcall } from '@rollcall/cli';
import { dockerTool } from '@rollcall/testkit';
import { expect, onTestFinished, test, vi } from 'vitest';
import { withName } from './named.ts';
import { openSmallApp } from './small-app.ts';

const MEMBERS = [
  ...(['host', 'variables', 'isLocal', 'processes', 'containers', 'network', 'networkMode'] as const),
  ...(['platform', 'processors', 'canPublishAt', 'networkUsers', 'removeNetwork', 'disconnect'] as const),
  ...(['creation', 'userOf', 'reserve', 'create', 'createPortHolder', 'putFile', 'fileSize'] as const),
  ...(['readFile', 'readBytes', 'start', 'stop', 'remove', 'remount', 'removeVolume', 'life'] as const),
  ...(['health', 'openExec', 'exec', 'logs', 'stdout', 'imageId', 'imageVariables', 'imageVolumes'] as const),
  ...(['hasRuntime', 'imageContent', 'imageHistory', 'architecture', 'shellArchitecture'] as const),
  ...(['runsImage', 'keepImage', 'finishedImage', 'pullImage', 'pushImage', 'imageOrigin'] as const),
  ...(['isImageComplete', 'imageLayers', 'tagImage', 'removeImage', 'removeUnusedImage'] as const),
  ...(['buildCarried', 'images', 'saveImages', 'loadImages', 'buildImage'] as const),
];

function pick<T, Key extends keyof T>(from: T, keys: readonly Key[]): Pick<T, Key> {
  const bound = (value: unknown) => (typeof value === 'function' ? value.bind(from) : value);
  return Object.fromEntries(keys.map((key) => [key, bound(from[key])])) as Pick<T, Key>;
}

test('it deploys, replaces and removes an app with a name holder and two networks', async () => {
  const app = await openSmallApp('custom');
  onTestFinished(() => app.close());
  vi.stubEnv('DOCKER_CONFIG', dirname(dirname(await dockerTool('docker-compose'))));
  onTestFinished(() => void vi.unstubAllEnvs());
  const docker: Engine = await connect();
  const seenAliases: string[] = [];
  const engine: Engine = {
    ...pick(docker, MEMBERS),
    volumes: pick(docker.volumes, ['exists', 'ensure', 'readFiles', 'writeFiles', 'discard']),
    createNetwork: (name, labels, ipv6Subnet?: string) =>
      docker.createNetwork(name, labels, ipv6Subnet?.trim()),
    async connect(network, id, aliases?: readonly string[]) {
      seenAliases.push(...(aliases ?? []));
      await docker.connect(network, id, aliases);
    },
  };
  async function run(line: string): Promise<string> {
    const output: unknown[] = [];
    const stream = { write: (text: unknown) => output.push(text) };
    const host = {
      stdout: stream,
      stderr: stream,
      signal: new AbortController().signal,
      directory: app.terminal.directory,
    };
    expect(await rollcall(line.split(' '), { ...host, connect: async () => engine }), output.join('')).toBe(
      0,
    );
    return output.join('');
  }

  for (const VERSION of [1, 2]) {
    const web = {
      image: app.image,
      environment: { VERSION },
      networks: ['default', 'back'],
      'x-rollcall': { route: '/' },
    };
    await app.write({ services: { web }, networks: { back: { internal: true } } });
    expect(await run('deploy --watch 0 --ready-limit 200')).toContain(`runs release ${VERSION}`);
  }
  expect(await app.get('/')).toBe('home');
  expect(seenAliases).toContain('web');
  await run('down --volumes --yes');
  expect((await withName(app.stage.docker, app.name)).filter((each) => !each.startsWith('image'))).toEqual(
    [],
  );
});
