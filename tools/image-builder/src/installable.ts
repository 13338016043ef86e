import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeSources } from '@rollcall/images';
import { writeProgram } from './program.ts';

/**
 * Writes the `rollcall` package to `dist`, with the bundled command and the image sources. The package has no
 * dependencies or scripts.
 * @returns its directory
 * @throws ImageBuilderError PACKAGE_NOT_BUILT, PROJECT_INVALID
 */
export async function writeInstallable(workspace: string): Promise<string> {
  const directory = join(workspace, 'dist');
  const sources = await writeProgram(workspace, directory);
  await writeSources(join(directory, 'image-sources'), sources);
  for (const file of ['LICENSE', 'README.md']) await cp(join(workspace, file), join(directory, file));
  await writeFile(join(directory, 'package.json'), await manifestFor(workspace));
  return directory;
}

/** Derives the manifest from the workspace's package.json, without the development fields. */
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
    // The command reads its version through this import.
    imports: { '#package.json': './package.json' },
    publishConfig: { access: 'public' },
  };
  return `${JSON.stringify(manifest, undefined, 2)}\n`;
}
