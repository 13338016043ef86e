import { readdir, readFile, stat } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';

export interface ContextFile {
  content: Buffer;
  /**
   * Permission bits: 0o755 or 0o644. Git tracks only the execute bit, and a clone's umask must not affect the
   * build.
   */
  mode: number;
}

/** Reads all files under `directory`, keyed by relative path. A missing directory counts as empty. */
export async function readFiles(directory: string): Promise<Map<string, ContextFile>> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true }).catch((error) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  const paths = entries
    .filter((entry) => !entry.isDirectory())
    .map((entry) => join(entry.parentPath, entry.name));
  return new Map(
    await Promise.all(
      paths.map(async (path): Promise<[string, ContextFile]> => {
        const [content, { mode }] = await Promise.all([readFile(path), stat(path)]);
        const isExecutable = (mode & 0o100) !== 0 || isProgram(content);
        return [
          relative(directory, path).split(sep).join('/'),
          { content, mode: isExecutable ? 0o755 : 0o644 },
        ];
      }),
    ),
  );
}

/** A script or an ELF binary. Windows has no execute bit to go by. */
function isProgram(content: Buffer): boolean {
  const start = content.toString('latin1', 0, 4);
  return start.startsWith('#!') || start === '\x7fELF';
}
