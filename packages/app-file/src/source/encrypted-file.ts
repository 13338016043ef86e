/** An env file in the format of age, with ASCII armor: https://age-encryption.org/v1 */

import { readFile } from 'node:fs/promises';
import { CliError, msg, suggest } from '@rollcall/deploy';
import { decodeText, writeIfChanged } from '@rollcall/templating/files';
import { EnvEntries } from './env-entries.ts';
import { readComposeFile } from './find-files.ts';
import { writePrivateFile } from './private-file.ts';
import { KEY_VARIABLE, keysFile, readKeys, storeKey } from './secret-keys.ts';

const HEADER = 'age-encryption.org/v1\n';

export const isEncrypted = (path: string) => /\.age$/i.test(path);

export class EncryptedFile {
  readonly path: string;
  readonly key: string;
  /** Decrypted, as it was when the file was opened. */
  readonly text: string;

  /** @throws CliError `FILE_UNFIT`, `KEY_ABSENT` */
  static async open(path: string, given?: readonly string[]): Promise<EncryptedFile> {
    // It is slow to load, and most commands do not need it.
    const { Decrypter, armor } = await import('age-encryption');
    const bytes = await readFile(path).catch((cause: NodeJS.ErrnoException) => {
      throw new CliError('FILE_UNFIT', `${path} cannot be read (${cause.code})`, { cause });
    });
    const keys = given ?? (await readKeys());
    try {
      const content = bytes.indexOf(HEADER) === 0 ? bytes : armor.decode(decodeText(bytes, path));
      for (const key of keys) {
        const decrypter = new Decrypter();
        if (
          !(await succeeds(() => decrypter.addIdentity(key))) ||
          !(await succeeds(() => decrypter.decryptHeader(content)))
        )
          continue;
        return new EncryptedFile(path, key, decodeText(Buffer.from(await decrypter.decrypt(content)), path));
      }
    } catch (cause) {
      throw new CliError('FILE_UNFIT', `${path} is damaged, or is not an env file that age has encrypted`, {
        advice:
          'Restore it from Git. After a merge conflict, check out one side, and repeat the change of the other.',
        cause,
      });
    }
    const hasKey = given || keys.length > 0 || process.env[KEY_VARIABLE];
    throw new CliError(
      'KEY_ABSENT',
      `${path} cannot be decrypted, because ${hasKey ? 'no key matches' : 'there is no key'}`,
      {
        advice: [
          msg`Get its current key from someone who has it, and run ${suggest('secrets add-key')}, which stores it in ${keysFile()}.`,
          `In a pipeline, set ${KEY_VARIABLE}.`,
        ],
      },
    );
  }

  /** Creates or replaces a file with a new key, which is stored first. @throws CliError `FILE_UNFIT` */
  static async withNewKey(path: string, text: string): Promise<void> {
    const { generateX25519Identity } = await import('age-encryption');
    const key = await generateX25519Identity();
    await storeKey(key, path);
    await new EncryptedFile(path, key, '').write(text);
  }

  private constructor(path: string, key: string, text: string) {
    this.path = path;
    this.key = key;
    this.text = text;
  }

  /** @throws CliError `FILE_UNFIT` */
  async write(text: string): Promise<void> {
    const { Encrypter, armor, identityToRecipient } = await import('age-encryption');
    const encrypter = new Encrypter();
    encrypter.addRecipient(await identityToRecipient(this.key));
    await writeIfChanged(this.path, armor.encode(await encrypter.encrypt(text))).catch((cause: Error) => {
      throw new CliError('FILE_UNFIT', cause.message, { cause });
    });
  }
}

/** The library's errors may quote a key, so they are dropped. */
async function succeeds(action: () => unknown): Promise<boolean> {
  try {
    await action();
    return true;
  } catch {
    return false;
  }
}

/** @returns a path at which Compose can read an env file @throws CliError `FILE_UNFIT`, `KEY_ABSENT` */
export async function readablePath(path: string): Promise<string> {
  if (!isEncrypted(path)) {
    const { text } = await readComposeFile(path);
    // Compose does not read UTF-16.
    return (await readFile(path)).includes(0) ? writePrivateFile('env', text) : path;
  }
  return writePrivateFile('env', EnvEntries.parse((await EncryptedFile.open(path)).text, path).text);
}
