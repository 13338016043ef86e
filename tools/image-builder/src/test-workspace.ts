import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** A temporary directory of test packages, laid out so that they can import each other. */
export class TestWorkspace {
  readonly #directory: string;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  static async make(): Promise<TestWorkspace> {
    return new TestWorkspace(await mkdtemp(join(tmpdir(), 'rollcall-')));
  }

  /** Writes a package's package.json and the given files. @returns its directory */
  async add(
    name: string,
    { dependencies = [], ...manifest }: { dependencies?: string[]; [field: string]: unknown },
    files: Record<string, string> = {},
  ): Promise<string> {
    const packageJson = {
      name,
      version: '1.2.3',
      description: `This is ${name}`,
      license: 'MIT',
      type: 'module',
      dependencies: Object.fromEntries(dependencies.map((dependency) => [dependency, '1.2.3'])),
      ...manifest,
    };
    const directory = this.directoryOf(name);
    for (const [path, content] of Object.entries({ 'package.json': JSON.stringify(packageJson), ...files })) {
      await mkdir(dirname(join(directory, path)), { recursive: true });
      await writeFile(join(directory, path), content);
    }
    return directory;
  }

  directoryOf(name: string): string {
    return join(this.#directory, 'node_modules', name);
  }

  async remove(): Promise<void> {
    await rm(this.#directory, { recursive: true });
  }
}
