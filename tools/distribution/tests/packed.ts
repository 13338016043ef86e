import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createPackageFromTarballData, type Package } from '@arethetypeswrong/core';

export const workspace = fileURLToPath(new URL('../../..', import.meta.url));

export interface PackedPackage {
  readonly name: string;
  /** The package's directory in the workspace. */
  readonly directory: string;
  readonly tarball: Uint8Array<ArrayBuffer>;
  readonly contents: Package;
  /** Every path in the tarball, without its leading `package/`. */
  readonly files: readonly string[];
}

/** Every directory of `packages/`, with the tarball that `npm pack` has written to `destination`. */
export async function readPacked(destination: string): Promise<PackedPackage[]> {
  const directories = (await readdir(join(workspace, 'packages'))).sort();
  return await Promise.all(
    directories.map(async (directory) => {
      const path = join(workspace, 'packages', directory);
      const { name, version } = JSON.parse(await readFile(join(path, 'package.json'), 'utf8'));
      const file = `${name.replace('@', '').replace('/', '-')}-${version}.tgz`;
      const tarball = new Uint8Array(await readFile(join(destination, file)));
      const contents = createPackageFromTarballData(tarball);
      const files = contents.listFiles().map((found) => found.replace(`/node_modules/${name}/`, ''));
      return { name, directory: path, tarball, contents, files: files.sort() };
    }),
  );
}
