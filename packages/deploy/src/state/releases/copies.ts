/** Removes the copies that no release needs, except those in which an app has stored files. */
import type { Engine } from '../../engine/engine.ts';
import { isWritableCopy } from '../../model/copies.ts';
import { CliError } from '../../model/errors.ts';
import type { Progress } from '../../support/progress.ts';

/** What programs write alongside their code or configuration, and can write again. Databases and uploads never are. */
const REGENERATED =
  /^(?!.*(\.(db|sqlite)3?$|tmp\/uploads\/))(.*\/)?(__pycache__|node_modules|vendor|\.?venv|\.next|\.?cache|tmp|storage\/framework)\/|\.(pyc|pid|lock|log)$/;

async function storedFile(volume: string, engine: Engine): Promise<string | undefined> {
  return isWritableCopy(volume) ? await engine.hostFiles.writtenFile(volume, REGENERATED) : undefined;
}

/** A failure is only a warning. The engine keeps a copy that is in use. */
export async function removeCopies(
  volumes: readonly string[],
  engine: Engine,
  progress: Progress | undefined,
): Promise<void> {
  for (const volume of volumes) {
    await orWarn(progress, async () => {
      const file = await storedFile(volume, engine);
      if (file === undefined) await engine.removeVolume(volume);
      else
        progress?.warn(`the volume ${volume} is kept, because the app has stored ${file || 'data'} in it.`);
    });
  }
}

/** @param replaced the volumes that a deploy has stopped using, with their sources */
export async function reportStoredFiles(
  replaced: readonly (readonly [string, string])[],
  engine: Engine,
  progress: Progress | undefined,
): Promise<void> {
  for (const [volume, source] of replaced) {
    await orWarn(progress, async () => {
      const file = await storedFile(volume, engine);
      if (file === undefined) return;
      progress?.warn(
        `the app has stored ${file ? `${source}/${file}` : `data in ${source}`}, which the new release does not have. It remains in the volume ${volume}. ` +
          'To keep such files across releases, list them or their directory under x-rollcall.mounts as data.',
      );
    });
  }
}

async function orWarn(progress: Progress | undefined, action: () => Promise<void>): Promise<void> {
  await action().catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error;
    progress?.warn(`could not clean up the files of an earlier release: ${error.message}`);
  });
}
