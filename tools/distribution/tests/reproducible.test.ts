import { join } from 'node:path';
import { buildReproducibly, connectEngine, type Engine, sourceDateEpoch } from '@rollcall/engine';
import { makeContext, parentOf, readImageProject } from '@rollcall/image-builder';
import { Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { workspace } from './packed.ts';

let stage: Stage;
let engine: Engine;
beforeAll(async () => {
  stage = await Stage.open('reproducible');
  engine = await connectEngine({ workspace });
});
afterAll(() => stage?.close());

/** Builds an image again, on the same parent. @param steps those that run again, with all that follow; all unless given */
async function rebuild(name: string, steps?: RegExp): Promise<string> {
  const project = await readImageProject(join(workspace, 'images', name));
  const dockerfile = steps ? project.dockerfile.replaceAll(steps, `$&: ${stage.id}; `) : project.dockerfile;
  if (steps) expect(dockerfile, `${steps} in images/${name}/Dockerfile`).not.toBe(project.dockerfile);
  const context = new Map(await makeContext(project));
  context.set('Dockerfile', { content: Buffer.from(dockerfile), mode: 0o644 });
  const tag = `${stage.id}-${name}`;
  stage.ownImage(tag);
  const request = {
    context,
    dockerfile: 'Dockerfile',
    tags: [tag] as const,
    labels: stage.labels,
    buildArgs: { SOURCE_DATE_EPOCH: String(sourceDateEpoch) },
    cache: steps !== undefined,
    onLine: () => {},
  };
  return (await buildReproducibly(engine, request, parentOf(project))).id;
}

async function layersOf(image: string): Promise<string[]> {
  return (await engine.docker.getImage(image).inspect()).RootFS.Layers ?? [];
}

// From Debian to a role. Packages are installed again once: elsewhere, the engine's cache has them.
test.each<[name: string, what: string, steps: RegExp | undefined]>([
  ['os', 'packages are installed', undefined],
  ['runtime', 'programs are compiled and changed', /^RUN (?=\/build\/assemble)/gm],
  ['base', 'users, directories and services are made', /^RUN /gm],
  ['haproxy', 'a role is added', /^RUN (?!bring-package)/gm],
  ['backup', 'tools are relocated', /^RUN (?![^;]*;[^;]*apt-get)/gm],
])('%s, where %s, has the same files at the same times when it is built again', async (name, _, steps) => {
  expect(await layersOf(await rebuild(name, steps))).toEqual(await layersOf(`rollcall/${name}`));
});
