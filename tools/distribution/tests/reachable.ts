import { readFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';

const relativeImport = /(?:from|import|path=)\s*\(?\s*['"](\.{1,2}\/[^'"]+)['"]/g;

/** Entry points that are run by their path. */
const PROGRAMS = ['src/main.ts', 'src/compile.ts', 'src/collect.ts'];

/**
 * The sources that a package's exports and programs reach by relative imports.
 *
 * @returns paths relative to `src`
 */
export async function reachableSources(directory: string): Promise<string[]> {
  const seen = new Set<string>();
  const visit = async (path: string): Promise<void> => {
    if (seen.has(path)) return;
    const text = await readFile(path, 'utf8').catch((error) => {
      if (error.code === 'ENOENT') return undefined;
      throw error;
    });
    if (text === undefined) return;
    seen.add(path);
    for (const [, target = ''] of text.matchAll(relativeImport)) await visit(join(dirname(path), target));
  };
  const { exports } = JSON.parse(await readFile(join(directory, 'package.json'), 'utf8'));
  const modules = Object.values<Record<string, string>>(exports).flatMap(
    (module) => module['@rollcall/source'] ?? [],
  );
  for (const entry of [...modules, ...PROGRAMS]) await visit(join(directory, entry));
  return [...seen].map((path) => relative(join(directory, 'src'), path)).sort();
}
