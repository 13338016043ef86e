import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { ImageSource } from '@rollcall/images';
import { bundleProgram } from './bundle.ts';
import { sourcesIn } from './source.ts';

/** The Docker client reads these at run time, relative to its own file. */
const SCHEMAS = 'proto';

/**
 * Replaces a directory with the `rollcall` command, bundled with its dependencies. Node loads the bundle in half the
 * time that it needs for the separate modules.
 *
 * @returns the sources of the images that the command considers current
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function writeProgram(workspace: string, directory: string): Promise<ImageSource[]> {
  const files = await bundleProgram(join(workspace, 'packages/cli'));
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory);
  for (const [path, { content }] of files) {
    await writeFile(join(directory, path), path === 'main.js' ? `#!/usr/bin/env node\n${content}` : content);
  }
  const client = createRequire(join(workspace, 'packages/docker/package.json')).resolve('dockerode');
  await cp(join(dirname(client), SCHEMAS), join(directory, SCHEMAS), { recursive: true });
  const sources = await sourcesIn(workspace);
  const labels = Object.fromEntries(sources.map((each) => [each.tag, { ...each.labels, ...each.revision }]));
  await mkdir(join(directory, 'image-sources'));
  await writeFile(join(directory, 'image-sources/labels.json'), `${JSON.stringify(labels, undefined, 2)}\n`);
  return sources;
}
