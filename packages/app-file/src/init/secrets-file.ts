import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { CliError, msg, suggest } from '@rollcall/deploy';
import { ENV_FILE_KEY, namedEnvFile, readWritten } from '../file/env-files.ts';
import { EXTENSION } from '../file/extension.ts';
import { PREVIEW_ENV_FILE } from '../preview/env-file.ts';
import { EncryptedFile, isEncrypted } from '../source/encrypted-file.ts';
import { findComposeFiles, isAppFile } from '../source/find-files.ts';
import { Draft } from './draft.ts';
import { readSource, writeSource } from './sources.ts';
import { scalarText } from './yaml-text.ts';

/** The encrypted env file of an app, which need not exist yet. */
export interface SecretsFile {
  readonly path: string;
  /** The file from which the app still takes its variables. */
  readonly inUse: string | undefined;
  /** The services that would keep reading a plain file. */
  readersOf(path: string): Promise<string[]>;
  /** Writes it with a new key, and names it in the app file. @returns that file, if it had to be edited */
  create(text: string): Promise<string | undefined>;
}

/**
 * @param file the Compose files on the command line
 * @throws CliError `USAGE`, `FILE_UNFIT`
 */
export async function findSecretsFile(
  file: readonly string[],
  directory: string,
  section?: 'preview',
): Promise<SecretsFile> {
  const { files } = await findComposeFiles({ file }, directory);
  const [first] = files;
  if (!first || !isAppFile(files))
    throw new CliError('USAGE', `secrets need a Compose file with ${EXTENSION}`, {
      advice: msg`Run ${suggest('init')} first.`,
    });
  const inherited = namedEnvFile(files, section);
  const naming = files.findLast((each) => namedEnvFile([each], section)) ?? first;
  // A later file may be for another environment, whose values must not end up in production's file.
  const later = files.slice(files.indexOf(naming) + 1);
  const home = later.findLast(({ path }) => !/compose\.override\.ya?ml$/.test(path)) ?? naming;
  const readersOf = async (path: string) => {
    const { envFiles } = await readWritten({
      files,
      directory: dirname(first.path),
      interpolate: async (value) => value,
    });
    const isReplaced = section || path === join(dirname(first.path), '.env');
    return envFiles.flatMap((each) =>
      !isReplaced && !each.isDropped && resolve(each.directory, each.file) === path ? each.service : [],
    );
  };
  const named = home === naming ? inherited : undefined;
  if (named && isEncrypted(named))
    return {
      path: named,
      inUse: undefined,
      readersOf,
      create: async (text) => void (await EncryptedFile.withNewKey(named, text)),
    };

  const stem = basename(home.path).replace(/^(docker-)?compose\b[.-]?|\.?ya?ml$/g, '');
  const path = join(dirname(first.path), `${section ?? (stem || 'production')}.env.age`);
  const key = [EXTENSION, section ?? [], ENV_FILE_KEY].flat();
  const source = await readSource(home.path);
  const draft = new Draft(source.text);
  draft.set(key, scalarText(basename(path)));
  draft.settle();
  if (existsSync(path) || !draft.isAsIntended())
    throw new CliError('FILE_UNFIT', `${home.path} does not name an encrypted env file`, {
      advice: `Set ${key.join('.')} to ${basename(path)}.`,
    });
  const usual = join(dirname(first.path), section ? PREVIEW_ENV_FILE : '.env');
  return {
    path,
    inUse: inherited ?? (existsSync(usual) ? usual : undefined),
    readersOf,
    async create(text) {
      await EncryptedFile.withNewKey(path, text);
      await writeSource(source, draft.text);
      return home.path;
    },
  };
}
