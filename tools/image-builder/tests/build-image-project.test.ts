import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { connectEngine, type Engine, findImage } from '@rollcall/engine';
import { buildImageProject } from '@rollcall/image-builder';
import { buildCarried, writeSources } from '@rollcall/images';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { contextToCarry } from '../src/context.ts';
import { readImageProject } from '../src/image-project.ts';
import { sourceOf } from '../src/source.ts';
import { TestWorkspace } from '../src/test-workspace.ts';

let engine: Engine;
let workspace: TestWorkspace;
let names: string[];

beforeEach(async () => {
  engine = await connectEngine({ workspace: fileURLToPath(new URL('../../..', import.meta.url)) });
  workspace = await TestWorkspace.make();
  names = [];
});

afterEach(async () => {
  await workspace.remove();
  for (const name of names.reverse()) await remove(`rollcall/${name}`);
});

async function remove(image: string): Promise<void> {
  if (await findImage(engine, image)) await engine.docker.getImage(image).remove();
}

/** Makes an image project with a unique name. */
async function imageProject(
  dockerfile: string,
  dependencies: string[] = [],
): Promise<{ name: string; directory: string }> {
  const name = `builder-test-${randomBytes(4).toString('hex')}`;
  names.push(name);
  return { name, directory: await write(name, dockerfile, name, dependencies) };
}

async function write(
  name: string,
  dockerfile: string,
  greeting: string,
  dependencies: string[] = [],
): Promise<string> {
  return await workspace.add(
    `@rollcall/${name}-image`,
    { dependencies },
    { Dockerfile: dockerfile, 'rootfs/greeting': greeting },
  );
}

const scratch = 'FROM scratch\nCOPY rootfs/ /\n';

test('an image that the engine has is not built again', async () => {
  const { name, directory } = await imageProject(scratch);
  const first = await buildImageProject(engine, directory);
  expect(first).toMatchObject({ tag: `rollcall/${name}`, built: true });
  expect(await buildImageProject(engine, directory)).toEqual({ ...first, built: false });
});

test('an image that was removed from the engine is built again', async () => {
  const { name, directory } = await imageProject(scratch);
  await buildImageProject(engine, directory);
  await remove(`rollcall/${name}`);
  expect(await buildImageProject(engine, directory)).toMatchObject({ built: true });
  expect(await findImage(engine, `rollcall/${name}`)).toBeDefined();
});

test('an image is built again when its tag is on another one', async () => {
  const [mine, other] = [await imageProject(scratch), await imageProject(`${scratch}LABEL other=yes\n`)];
  await buildImageProject(engine, mine.directory);
  await buildImageProject(engine, other.directory);
  await engine.docker
    .getImage(`rollcall/${other.name}`)
    .tag({ repo: `rollcall/${mine.name}`, tag: 'latest' });
  expect(await buildImageProject(engine, mine.directory)).toMatchObject({ built: true });
});

test('after a change of a file, the image and its child are built again', async () => {
  const parent = await imageProject(scratch);
  const dockerfile = `FROM rollcall/${parent.name}\nCOPY rootfs/ /child/\n`;
  const child = await imageProject(dockerfile, [`@rollcall/${parent.name}-image`]);
  await buildImageProject(engine, parent.directory);
  await buildImageProject(engine, child.directory);

  await write(parent.name, scratch, 'changed');
  expect(await buildImageProject(engine, parent.directory)).toMatchObject({ built: true });
  expect(await buildImageProject(engine, child.directory)).toMatchObject({ built: true });
  expect(await buildImageProject(engine, child.directory)).toMatchObject({ built: false });
});

test('the image that a new one replaces is removed', async () => {
  const { name, directory } = await imageProject(scratch);
  const { id } = await buildImageProject(engine, directory);
  await write(name, scratch, 'changed');
  await buildImageProject(engine, directory);
  expect(await findImage(engine, id)).toBeUndefined();
});

test('the image that a new one replaces stays when it has another tag', async () => {
  const { name, directory } = await imageProject(scratch);
  const { id } = await buildImageProject(engine, directory);
  names.push(`${name}-kept`);
  await engine.docker.getImage(id).tag({ repo: `rollcall/${name}-kept`, tag: 'latest' });
  await write(name, scratch, 'changed');
  await buildImageProject(engine, directory);
  expect(await findImage(engine, `rollcall/${name}-kept`)).toMatchObject({ id });
});

test('an image and its parent are built from sources that a package carries, and are those of the workspace', async () => {
  const parent = await imageProject(scratch);
  const dockerfile = `FROM rollcall/${parent.name}\nCOPY rootfs/ /child/\n`;
  const child = await imageProject(dockerfile, [`@rollcall/${parent.name}-image`]);
  // The engine has the parent in the same version, but from other sources.
  await buildImageProject(engine, parent.directory);
  await write(parent.name, scratch, 'changed');
  const projects = await Promise.all([child, parent].map(({ directory }) => readImageProject(directory)));
  const carried = workspace.directoryOf('carried');
  await writeSources(
    carried,
    await Promise.all(projects.map(async (project) => sourceOf(project, await contextToCarry(project)))),
  );
  const built = await buildCarried(engine, carried, `rollcall/${child.name}`, { progress: () => {} });
  expect(built).toMatchObject({ built: true });
  expect(await buildImageProject(engine, parent.directory)).toMatchObject({ built: false });
  expect(await buildImageProject(engine, child.directory)).toEqual({ ...built, built: false });
});

test('an image has the standard labels', async () => {
  const { name, directory } = await imageProject(scratch);
  await buildImageProject(engine, directory);
  const image = await findImage(engine, `rollcall/${name}`);
  expect(image?.labels).toEqual({
    'org.opencontainers.image.title': `rollcall/${name}`,
    'org.opencontainers.image.description': `This is @rollcall/${name}-image`,
    'org.opencontainers.image.version': '1.2.3',
    'org.opencontainers.image.licenses': 'MIT',
    'org.opencontainers.image.base.name': 'scratch',
    'rollcall.sources': expect.stringMatching(/^[0-9a-f]{64}$/),
    'rollcall.inputs': expect.stringMatching(/^[0-9a-f]{64}$/),
  });
});

test('the error of a failed step has its output', async () => {
  // BuildKit may lose the output of a step that exits at once.
  const { directory } = await imageProject(
    'FROM rollcall/debian:trixie\nRUN expr 40 + 2 >&2; sleep 2; false\n',
  );
  await expect(buildImageProject(engine, directory)).rejects.toMatchObject({
    code: 'BUILD_FAILED',
    message: expect.stringContaining('  42'),
  });
});

test('the error for a missing parent has the command that builds it', async () => {
  const parent = await imageProject(scratch);
  const child = await imageProject(`FROM rollcall/${parent.name}\n`, [`@rollcall/${parent.name}-image`]);
  await expect(buildImageProject(engine, child.directory)).rejects.toMatchObject({
    code: 'PARENT_MISSING',
    message: expect.stringContaining(`npx nx build @rollcall/${child.name}-image`),
  });
});

test("a build's steps are reported while it runs", async () => {
  // BuildKit may report a quick step only once it is complete, and dockerode omits those.
  const { directory } = await imageProject('FROM rollcall/debian:trixie\nCOPY rootfs/ /\nRUN sleep 3\n');
  const steps: string[] = [];
  await buildImageProject(engine, directory, { progress: (line) => steps.push(line) });
  expect(steps).toContainEqual(expect.stringContaining('RUN sleep 3'));
});

test('Node can import a module in the image', async () => {
  await workspace.add('@rollcall/greeter', {}, { 'dist/index.js': "export default 'hello';" });
  const dockerfile = [
    'FROM rollcall/base',
    'COPY modules/ /opt/node_modules/',
    `RUN cd /opt && node --input-type=module --eval "import '@rollcall/greeter'"`,
  ].join('\n');
  await workspace.add('@rollcall/base-image', {}, { Dockerfile: 'FROM rollcall/debian:trixie' });
  const { directory } = await imageProject(dockerfile, ['@rollcall/base-image', '@rollcall/greeter']);
  expect(await buildImageProject(engine, directory)).toMatchObject({ built: true });
});
