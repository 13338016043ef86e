import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { bundleProgram } from './bundle.ts';

/** The Docker client reads these at run time, relative to its own file. */
const SCHEMAS = 'proto';

/**
 * Replaces a directory with the `rollcall` command, bundled with its dependencies. Node loads the bundle in half the
 * time that it needs for the separate modules.
 *
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function writeProgram(workspace: string, directory: string): Promise<void> {
  const files = await bundleProgram(join(workspace, 'packages/cli'));
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory);
  for (const [path, { content }] of files) {
    await writeFile(join(directory, path), path === 'main.js' ? `#!/usr/bin/env node\n${content}` : content);
  }
  const client = createRequire(join(workspace, 'packages/docker/package.json')).resolve('dockerode');
  await cp(join(dirname(client), SCHEMAS), join(directory, SCHEMAS), { recursive: true });
}
