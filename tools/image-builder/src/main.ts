/**
 * Run these commands in the workspace root:
 * - `node dist/main.js images/<name>` builds the image unless it is up to date.
 * - `node dist/main.js bake` writes the inputs for `docker buildx bake`.
 * - `node dist/main.js program` bundles the `rollcall` command for `packages/cli/bin`.
 * - `node dist/main.js installable` writes the `rollcall` package to `dist`.
 * - `node dist/main.js sbom images/<name>` prints the built image's SBOM in SPDX format.
 * - `node dist/main.js sbom images/<name> <directory>` writes the SBOM for a push to a registry.
 */
import { resolve } from 'node:path';
import { connectEngine, EngineError, ensureEngine } from '@rollcall/engine';
import { ImageError } from '@rollcall/images';
import { writeBakeFile } from './bake.ts';
import { billOfMaterials } from './bill-of-materials.ts';
import { buildImageProject } from './build-image-project.ts';
import { ImageBuilderError } from './errors.ts';
import { writeInstallable } from './installable.ts';
import { writeProgram } from './program.ts';
import { writeForRegistry } from './registry-directory.ts';

const say = (line: string) => process.stdout.write(`${line}\n`);

try {
  const [what = '.', directory = '.', registryDirectory] = process.argv.slice(2);
  if (what === 'bake') say(await writeBakeFile(process.cwd()));
  else if (what === 'program') await writeProgram(process.cwd(), resolve('packages/cli/dist/program'));
  else if (what === 'installable') say(await writeInstallable(process.cwd()));
  else if (what === 'sbom') await sbom(resolve(directory), registryDirectory);
  else await build(resolve(what));
} catch (error) {
  const isExpected = [EngineError, ImageBuilderError, ImageError].some((kind) => error instanceof kind);
  if (!(error instanceof Error && isExpected)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
}

async function sbom(directory: string, registryDirectory: string | undefined): Promise<void> {
  const engine = await connectEngine({ workspace: process.cwd() });
  const document = JSON.stringify(await billOfMaterials(engine, directory), undefined, 2);
  if (registryDirectory === undefined) say(document);
  else await writeForRegistry(registryDirectory, document);
}

async function build(directory: string): Promise<void> {
  const started = performance.now();
  const engine = await ensureEngine({ workspace: process.cwd(), progress: say });
  const { tag, size, built } = await buildImageProject(engine, directory, { progress: say });
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  say(`${tag} ${built ? `built in ${seconds} s` : 'is up to date'}, ${Math.round(size / 1e6)} MB`);
}
