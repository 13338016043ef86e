/** The keys of encrypted env files. They are age identities, and are kept outside every project and build context. */
import { existsSync } from 'node:fs';
import { appendFile, mkdir } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { CliError } from '@rollcall/deploy';
import { readComposeFile } from './find-files.ts';

export const KEY_VARIABLE = 'ROLLCALL_SECRETS_KEY';

export function keysFile(): string {
  return join(process.env['XDG_CONFIG_HOME'] || join(homedir(), '.config'), 'rollcall', 'keys.txt');
}

export function keysIn(text: string): string[] {
  return text.toUpperCase().match(/AGE-SECRET-KEY-[A-Z\d-]+/g) ?? [];
}

export async function readKeys(): Promise<string[]> {
  const stored = existsSync(keysFile()) ? (await readComposeFile(keysFile())).text : '';
  return [...keysIn(process.env[KEY_VARIABLE] ?? ''), ...keysIn(stored).reverse()];
}

/**
 * Earlier keys stay, for the files of earlier commits.
 *
 * @throws CliError `FILE_UNFIT`
 */
export async function storeKey(key: string, encryptedFile: string): Promise<void> {
  const path = keysFile();
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await appendFile(path, `\n# ${JSON.stringify(encryptedFile)}\n${key}\n`, { mode: 0o600, flush: true });
  } catch (cause) {
    throw new CliError('FILE_UNFIT', `${path} cannot be written (${(cause as NodeJS.ErrnoException).code})`, {
      cause,
    });
  }
  if (!(await readKeys()).includes(key))
    throw new CliError('FILE_UNFIT', `${path} is not UTF-8`, {
      advice: 'Convert it, and run the command again.',
    });
}
