import { existsSync } from 'node:fs';
import { readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { OPTIONAL } from './compile.ts';
import { SupervisionError } from './errors.ts';
import { LINES } from './log.ts';
import { run } from './program.ts';

/**
 * Redirects each service's output from the container's stdout to a named pipe, and enables the optional
 * services, one of which reads the pipes. Call this before s6-svscan starts.
 *
 * @param scandir absolute path of the scan directory
 * @returns the path of each pipe, keyed by service name
 * @throws SupervisionError `SCANDIR_NOT_WRITTEN`
 */
export async function collectLines(scandir: string): Promise<Record<string, string>> {
  try {
    await enableOptional(scandir);
    const pipes: Record<string, string> = {};
    for (const name of await namesIn(scandir)) {
      const dir = join(scandir, name);
      await enableOptional(dir);
      if (existsSync(join(dir, 'log'))) pipes[name] = join(dir, LINES);
    }
    await run('mkfifo', ['-m', '600', ...Object.values(pipes)]);
    return pipes;
  } catch (cause) {
    throw new SupervisionError('SCANDIR_NOT_WRITTEN', `Cannot enable log collection in ${scandir}`, {
      cause,
    });
  }
}

async function enableOptional(dir: string): Promise<void> {
  const optional = join(dir, OPTIONAL);
  if (!existsSync(optional)) return;
  for (const name of await readdir(optional)) await rename(join(optional, name), join(dir, name));
}

async function namesIn(scandir: string): Promise<string[]> {
  return (await readdir(scandir)).filter((name) => !name.startsWith('.'));
}
