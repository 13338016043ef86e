import { execFile } from 'node:child_process';
import { appendFile, cp, mkdir, readdir, readFile, rename, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { WORKSPACE } from '@rollcall/lab';
import type { Stage } from '@rollcall/testkit';

/** The projects that are required to build the images. */
const PROJECTS = ['packages', 'images', 'tools/workspace', 'tools/engine', 'tools/image-builder'];
const FILES = [
  'package.json',
  'package-lock.json',
  'nx.json',
  'tsconfig.json',
  'tsconfig.base.json',
  '.local.env',
];
/** Builds, tests and npm generate these directories. */
const NOT_COPIED = ['dist', 'node_modules'];
const BUILD_LIMIT_MS = 1_200_000;

export interface CopyOptions {
  /** The value for `DOCKER_HOST`. */
  readonly host: string;
  /** Whether to invalidate the engine's build cache for every RUN instruction. */
  readonly cold: boolean;
}

/**
 * An unbuilt copy of the workspace. Its images have unique names, so that builds do not affect the real
 * images, and they are removed with the stage.
 */
export class WorkspaceCopy {
  /** Tags of all images, by their names in the workspace, such as `base`. */
  readonly images: ReadonlyMap<string, string>;
  readonly #directory: string;
  readonly #stage: Stage;
  readonly #host: string;

  static async make(stage: Stage, { host, cold }: CopyOptions): Promise<WorkspaceCopy> {
    const names = await readdir(join(WORKSPACE, 'images'));
    const copy = new WorkspaceCopy(stage, await stage.directory(), names, host);
    const filter = (source: string) => !NOT_COPIED.includes(basename(source));
    for (const path of [...PROJECTS, ...FILES]) {
      await cp(join(WORKSPACE, path), join(copy.#directory, path), { recursive: true, filter });
    }
    await copy.#rename(cold);
    await copy.#install();
    return copy;
  }

  private constructor(stage: Stage, directory: string, names: readonly string[], host: string) {
    this.#stage = stage;
    this.#directory = directory;
    this.#host = host;
    this.images = new Map(names.map((name) => [name, `rollcall/${stage.id}-${name}`]));
    for (const tag of this.images.values()) stage.ownImage(tag);
  }

  /** Builds all images with Nx, as a developer would. @throws Error with the build output */
  async build(): Promise<void> {
    // Drop the variables of a parent Nx process, which the nested one would mistake for its own.
    const own = Object.entries(process.env).filter(([name]) => !/^(NX_|npm_|FORCE_COLOR)/.test(name));
    await promisify(execFile)(
      join(this.#directory, 'node_modules/.bin/nx'),
      ['run-many', '-t', 'build', '-p', 'images/*'],
      {
        cwd: this.#directory,
        env: { ...Object.fromEntries(own), NX_TUI: 'false', DOCKER_HOST: this.#host },
        timeout: BUILD_LIMIT_MS,
        maxBuffer: 100_000_000,
      },
    ).catch((error: Error & { stdout?: string; stderr?: string }) => {
      throw new Error(`The build of the copy failed: ${error.stdout?.slice(-4_000)}${error.stderr}`, {
        cause: error,
      });
    });
  }

  /** Edits a package so that its bundle changes. */
  async editPackage(name: string): Promise<void> {
    await appendFile(
      join(this.#directory, 'packages', name, 'src/index.ts'),
      `\nexport const edit = '${this.#stage.id}';\n`,
    );
  }

  /** Inserts a RUN instruction at the start of the base image's final stage. */
  async runInBase(command: string): Promise<void> {
    const path = join(this.#directory, 'images', `${this.#stage.id}-base`, 'Dockerfile');
    const text = await readFile(path, 'utf8');
    await writeFile(
      path,
      // The final stage is the only one without a name.
      text.replace(/^FROM \S+$/m, (line) => `${line}\nRUN ${command}`),
    );
  }

  /** Gives every image a unique name in package manifests, directory names and Dockerfiles. */
  async #rename(cold: boolean): Promise<void> {
    const { id, labels } = this.#stage;
    const any = [...this.images.keys()].join('|');
    const ownLabels = Object.entries(labels).map(
      ([key, value]) => `${JSON.stringify(key)}=${JSON.stringify(value)}`,
    );
    for (const path of await readdir(this.#directory, { recursive: true })) {
      const file = join(this.#directory, path);
      if (basename(path) === 'package.json') {
        const text = await readFile(file, 'utf8');
        await writeFile(
          file,
          text.replaceAll(new RegExp(`@rollcall/(${any})-image`, 'g'), `@rollcall/${id}-$1-image`),
        );
      }
      if (basename(path) === 'Dockerfile') {
        const text = await readFile(file, 'utf8');
        const renamed = text.replaceAll(
          new RegExp(`(FROM |--from=)rollcall/(${any})\\b`, 'g'),
          `$1rollcall/${id}-$2`,
        );
        const salted = cold ? renamed.replaceAll(/^RUN /gm, `RUN : ${id}; `) : renamed;
        await writeFile(file, `${salted}\nLABEL ${ownLabels.join(' ')}\n`);
      }
    }
    for (const name of this.images.keys()) {
      await rename(join(this.#directory, 'images', name), join(this.#directory, 'images', `${id}-${name}`));
    }
  }

  /** Links the workspace's node_modules into the copy, but points `@rollcall/*` at the copied projects. */
  async #install(): Promise<void> {
    const modules = join(this.#directory, 'node_modules');
    await mkdir(join(modules, '@rollcall'), { recursive: true });
    for (const entry of await readdir(join(WORKSPACE, 'node_modules'))) {
      if (entry === '@rollcall' || (entry.startsWith('.') && entry !== '.bin')) continue;
      await symlink(join(WORKSPACE, 'node_modules', entry), join(modules, entry));
    }
    for (const group of ['packages', 'images', 'tools']) {
      for (const name of await readdir(join(this.#directory, group))) {
        const directory = join(this.#directory, group, name);
        const manifest = JSON.parse(await readFile(join(directory, 'package.json'), 'utf8'));
        await symlink(directory, join(modules, manifest.name));
      }
    }
  }
}
