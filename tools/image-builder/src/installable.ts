import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeSources } from '@rollcall/images';
import { sourceOf } from './build-image-project.ts';
import { contextToCarry } from './context.ts';
import { readImageProject } from './image-project.ts';
import { writeProgram } from './program.ts';

/**
 * Writes the package `rollcall` into `dist`: the command with all that it needs, and what the images are built from. It
 * has neither dependencies nor scripts.
 *
 * @returns its directory
 * @throws ImageBuilderError PACKAGE_NOT_BUILT, PROJECT_INVALID
 */
export async function writeInstallable(workspace: string): Promise<string> {
  const directory = join(workspace, 'dist');
  await writeProgram(workspace, directory);
  await writeSources(join(directory, 'image-sources'), await sourcesIn(workspace));
  for (const file of ['LICENSE', 'README.md']) await cp(join(workspace, file), join(directory, file));
  await writeFile(join(directory, 'package.json'), await manifestFor(workspace));
  return directory;
}

async function sourcesIn(workspace: string): Promise<Awaited<ReturnType<typeof sourceOf>>[]> {
  const images = (await readdir(join(workspace, 'images'))).sort();
  return await Promise.all(
    images.map(async (name) => {
      const project = await readImageProject(join(workspace, 'images', name));
      return await sourceOf(project, await contextToCarry(project));
    }),
  );
}

/** As the workspace's own, without what only the workspace needs. */
async function manifestFor(workspace: string): Promise<string> {
  const { name, version, description, license, engines } = JSON.parse(
    await readFile(join(workspace, 'package.json'), 'utf8'),
  );
  const manifest = {
    name,
    version,
    description,
    license,
    type: 'module',
    engines,
    bin: { rollcall: 'main.js' },
    // The command reads its version by this name.
    imports: { '#package.json': './package.json' },
    publishConfig: { access: 'public' },
  };
  return `${JSON.stringify(manifest, undefined, 2)}\n`;
}
