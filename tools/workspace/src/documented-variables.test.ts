import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const workspace = fileURLToPath(new URL('../../..', import.meta.url));

function* filesOf(directory: string): Generator<string> {
  for (const entry of readdirSync(join(workspace, directory), { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isFile()) yield path;
    else if (!['node_modules', 'dist', 'tests'].includes(entry.name)) yield* filesOf(path);
  }
}

/** Variables without the suffix `_FILE` of secrets, and without mere prefixes such as `ROLLCALL_`. */
const variablesIn = (text: string) =>
  (text.match(/\b(X_)?ROLLCALL_[A-Z][A-Z_]*[A-Z]\b/g) ?? []).map((name) => name.replace(/_FILE$/, ''));

test('docs/reference/configuration.md lists exactly the variables in the sources', () => {
  const sources = ['packages', 'images'].flatMap((directory) => [...filesOf(directory)]);
  const known = sources
    .filter((path) => !path.endsWith('.test.ts') && !path.endsWith('.md'))
    .flatMap((path) => variablesIn(readFileSync(join(workspace, path), 'utf8')));
  const rows = readFileSync(join(workspace, 'docs/reference/configuration.md'), 'utf8').matchAll(
    /^\| `((?:X_)?ROLLCALL_\w+)` \|/gm,
  );
  const documented = [...rows].map(([, name]) => name);
  expect([...new Set(known)].sort()).toEqual(documented.sort());
});
