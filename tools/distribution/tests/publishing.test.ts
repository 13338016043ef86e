import { execFile } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { connectEngine } from '@rollcall/engine';
import { dockerCommand, outerEnvironment, Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { workspace } from './packed.ts';
import { startRegistry } from './registry.ts';
import { bringSkopeo } from './skopeo.ts';

/** A small one. */
const IMAGE = 'os';
const PROCESSOR = process.arch === 'x64' ? 'amd64' : process.arch;

let stage: Stage;
let directory: string;
let env: Record<string, string>;
/** The image in the registry, without a tag. */
let published: string;
let version: string;

beforeAll(async () => {
  stage = await Stage.open('publishing');
  directory = await stage.directory();
  const [docker, { host }] = await Promise.all([dockerCommand(), connectEngine({ workspace })]);
  const registry = await startRegistry(stage);
  const programs = await bringSkopeo(stage, docker, directory, registry);
  const outer = outerEnvironment();
  const PATH = [programs, dirname(docker), outer['PATH']].join(delimiter);
  // What the scripts write for skopeo has to be where it can read it.
  env = { ...outer, PATH, DOCKER_HOST: host, DOCKER_CONFIG: directory, TMPDIR: directory };
  published = `${registry}/rollcall/${IMAGE}`;
  version = JSON.parse(await readFile(join(workspace, 'package.json'), 'utf8')).version;

  await makeKey('release');
  const settings = {
    IMAGE_REGISTRY: registry,
    IMAGES: IMAGE,
    PROCESSORS: PROCESSOR,
    IMAGE_SIGNING_KEY: await readFile(join(directory, 'release.private'), 'utf8'),
    IMAGE_SIGNING_PASSWORD: 'release',
  };
  await run('.ci/push-images', [], settings);
  await run('.ci/sign-images', [], settings);
  // It installs two of Debian's packages, and pushes an image: a busy machine takes long for that.
}, 1_500_000);

afterAll(() => stage?.close());

/** @returns what the command prints on stdout */
async function run(command: string, args: readonly string[], more = {}): Promise<string> {
  const options = { cwd: workspace, env: { ...env, ...more } };
  return (await promisify(execFile)(command, args, options)).stdout.trim();
}

/** Makes the key pair NAME.private and NAME.pub, with its name for a password. */
async function makeKey(name: string): Promise<void> {
  const password = join(directory, `${name}.password`);
  await writeFile(password, name);
  const prefix = join(directory, name);
  await run('skopeo', ['generate-sigstore-key', '--output-prefix', prefix, '--passphrase-file', password]);
}

/** Copies what the registry has under a tag, if it is signed with this key. @returns the directory of the copy */
async function verified(tag: string, key = 'release'): Promise<string> {
  const policy = join(directory, 'policy.json');
  const trust = { type: 'sigstoreSigned', keyPath: join(directory, `${key}.pub`) };
  await writeFile(policy, JSON.stringify({ default: [trust] }));
  const registries = join(directory, 'registries.d');
  await mkdir(registries, { recursive: true });
  await writeFile(join(registries, 'all.yaml'), 'default-docker:\n  use-sigstore-attachments: true\n');
  const copy = join(directory, `copy-${tag}`);
  const options = ['--policy', policy, '--registries.d', registries];
  await run('skopeo', [...options, 'copy', `docker://${published}:${tag}`, `dir:${copy}`]);
  return copy;
}

test('an image is signed under its version and as the latest', async () => {
  await verified(version);
  await verified('latest');
  await makeKey('other');
  await expect(verified(version, 'other')).rejects.toThrow(/signature/);
});

test('its parts list is beside it, and signed as well', async () => {
  const image = `docker://${published}:${version}-${PROCESSOR}`;
  const digest = await run('skopeo', ['inspect', '--format', '{{.Digest}}', image]);
  const copy = await verified(`${digest.replace(':', '-')}.sbom`);
  const { layers } = JSON.parse(await readFile(join(copy, 'manifest.json'), 'utf8'));
  const list = JSON.parse(await readFile(join(copy, layers[0].digest.replace('sha256:', '')), 'utf8'));
  expect(list).toMatchObject({ spdxVersion: 'SPDX-2.3', name: 'rollcall/os' });
  expect(list.packages.map(({ name }: { name: string }) => name)).toContain('ca-certificates');
});

test('it can be pulled, and is what this engine has built', async () => {
  const reference = `${published}:${version}`;
  stage.ownImage(reference);
  await run('docker', ['pull', '--quiet', reference]);
  const [pulled, built] = await Promise.all(
    [reference, `rollcall/${IMAGE}`].map((name) => stage.docker.getImage(name).inspect()),
  );
  expect(pulled?.Id).toBe(built?.Id);
});
