import { mkdir, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';

/** Writes the lab's output files, and redacts machine-specific text in them. */
export class Notebook {
  readonly directory: string;
  readonly #hidden: readonly (readonly [text: string, placeholder: string])[];

  /** @param hidden maps additional strings to redact to their placeholders, longest first */
  static async open(directory: string, hidden: Readonly<Record<string, string>>): Promise<Notebook> {
    await rm(directory, { recursive: true, force: true });
    await mkdir(directory, { recursive: true });
    return new Notebook(directory, hidden);
  }

  private constructor(directory: string, hidden: Readonly<Record<string, string>>) {
    this.directory = directory;
    this.#hidden = [...Object.entries(hidden), [`@${hostname()}`, '@this-machine']];
  }

  async write(path: string, content: string | Buffer): Promise<void> {
    const file = join(this.directory, path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, typeof content === 'string' ? this.#withoutTraces(content) : content);
  }

  #withoutTraces(text: string): string {
    return this.#hidden.reduce((left, [trace, placeholder]) => left.replaceAll(trace, placeholder), text);
  }
}

/** Lists a directory recursively, and maps each relative file path to its size in bytes. */
export async function filesIn(directory: string): Promise<Map<string, number>> {
  const files = new Map<string, number>();
  for (const entry of await readdir(directory, { withFileTypes: true, recursive: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    files.set(path.slice(directory.length + 1), (await stat(path)).size);
  }
  return files;
}
