import { spawn } from 'node:child_process';
import type { Stage } from '../stage.ts';
import { newestDockerRoot } from './docker-tool.ts';
import { type NestedEngineOptions, requireSuccess } from './nested-engine.ts';

/** The links are those that the packages' installation scripts would create. */
const PREPARE = `mkdir -p /links; PATH=$PATH:/links
ln -sf /usr/bin/mawk /links/awk
for name in iptables ip6tables; do ln -sf /usr/sbin/xtables-nft-multi /links/$name; done`;

/** The options of a nested engine that runs Debian's newest Docker with the containerd image store. */
export async function newestEngineOptions(stage: Stage) {
  const root = await newestDockerRoot();
  return {
    image: await importWithoutUsr(stage, root),
    binds: [`${root}/usr:/usr:ro`],
    prepare: PREPARE,
    flags: '--feature containerd-snapshotter=true',
  } satisfies NestedEngineOptions;
}

/** Nearly all files are in /usr, which is cheaper to mount than to import. @returns the image's name */
async function importWithoutUsr(stage: Stage, root: string): Promise<string> {
  const repo = `${stage.id}-newest-docker`;
  const labels = Object.entries(stage.labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  const changes = `LABEL ${labels.join(' ')}`;
  const tar = spawn('tar', ['--create', '--directory', root, '--exclude=./usr/*', '.']);
  stage.ownImage(repo);
  await requireSuccess(stage.docker, await stage.docker.importImage(tar.stdout, { repo, changes }));
  return repo;
}
