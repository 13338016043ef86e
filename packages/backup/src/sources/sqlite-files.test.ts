import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sqliteWarnings } from './sqlite-files.ts';

const DATABASE = 'SQLite format 3\0';

it.each<[Record<string, string>, string[]]>([
  [{ 'db.sqlite3': DATABASE, 'other-journal': '' }, ['/db.sqlite3']],
  [{ store: DATABASE, 'store-wal': '' }, ['/store']],
  [{ 'Thumbs.db': 'pictures', 'travel-journal': 'text' }, []],
])('warns of an SQLite database among ordinary files (%#)', async (files, names) => {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
  expect(await sqliteWarnings(directory)).toEqual(
    names.map((name) => expect.stringContaining(`"${name}" is`)),
  );
});
