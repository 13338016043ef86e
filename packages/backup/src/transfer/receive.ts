import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { DataConfig } from '../config.ts';
import type { Result } from '../results.ts';
import { databaseOf, dumpName, isSql } from '../sources/kinds.ts';
import { gunzipped } from './file-format.ts';
import { receiveDump, type Upload } from './import-database.ts';
import { receiveFiles } from './import-files.ts';

/** Stages a user's file as `fetch` stages a snapshot. It arrives in gzip, whose trailer proves a complete transfer. */
export async function receive(
  config: DataConfig,
  given: Upload,
  { name, isDown }: { readonly name: string; readonly isDown: boolean },
): Promise<Result<'receive'>> {
  const upload = { ...given, input: gunzipped(given.input) };
  const { input, directory, signal } = upload;
  const database = databaseOf(config.source, { signal, failure: 'DUMP_FAILED' });
  if (!database) return await receiveFiles(upload, name);
  if (isSql(database)) return await receiveDump(database, upload, isDown);
  // A custom command may expect gzip, so only the name can tell.
  const dump = /\.t?gz$/i.test(name) ? gunzipped(input) : input;
  await pipeline(dump, createWriteStream(join(directory, dumpName(config))), { signal });
  return { summary: 'a dump', paths: [], warnings: [] };
}
