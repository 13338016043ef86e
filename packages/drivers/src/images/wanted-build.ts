import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Build, buildOf, CliError } from '@rollcall/deploy';
import * as v from 'valibot';
import { VERSION } from '../version.ts';

/** The labels of each image. They are written when the command is bundled. */
const FILE = 'labels.json';
const labelsFile = v.pipe(v.string(), v.parseJson(), v.record(v.string(), v.record(v.string(), v.string())));

/**
 * Returns the build of an image that belongs to this command.
 *
 * @param name without `rollcall/`
 * @throws CliError `FILE_UNFIT` if the installation is damaged
 */
export async function wantedBuild(
  name: string,
  { imageSources }: { readonly imageSources?: string },
): Promise<Build> {
  const images = imageSources === undefined ? {} : await readLabels(join(imageSources, FILE));
  return buildOf(name, { config: { Labels: images[`rollcall/${name}`] ?? {} } }) ?? { version: VERSION };
}

async function readLabels(file: string): Promise<v.InferOutput<typeof labelsFile>> {
  try {
    return v.parse(labelsFile, await readFile(file, 'utf8'));
  } catch (cause) {
    // A program that embeds the CLI may supply image sources without this file.
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return {};
    throw new CliError('FILE_UNFIT', `${file} cannot be read: ${(cause as Error).message}`, {
      advice: 'Install Rollcall again.',
      cause,
    });
  }
}
