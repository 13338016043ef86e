/** What `init` reads of an app's code, and what a framework concludes from it. */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { mappingAt } from '../../file/values.ts';
import type { Variables } from '../../file/variables.ts';
import { readSmallText, withoutComments } from '../configuration.ts';

/** All paths are relative to the build context. */
export class AppCode {
  readonly #context: string;

  constructor(context: string) {
    this.#context = context;
  }

  has(path: string): boolean {
    return existsSync(join(this.#context, path));
  }

  /** Whether a volume at this path would hide the Python code of later releases. */
  hasModules(directory: string): boolean {
    const path = join(this.#context, directory);
    return (
      statSync(path, { throwIfNoEntry: false })?.isDirectory() === true &&
      readdirSync(path).some((name) => name.endsWith('.py'))
    );
  }

  /** Joins the files, without their comments. It skips what cannot be read. */
  read(...paths: readonly string[]): string {
    return withoutComments(paths.map((path) => readSmallText(join(this.#context, path))).join('\n'));
  }

  /** The names of the npm packages that it depends on. */
  packages(sections = ['dependencies', 'devDependencies']): string[] {
    try {
      const manifest = mappingAt(JSON.parse(readSmallText(join(this.#context, 'package.json'))));
      return sections.flatMap((section) => Object.keys(mappingAt(manifest[section])));
    } catch {
      return [];
    }
  }
}

export interface Deployment {
  readonly code: AppCode;
  /** Its text, without comments. */
  readonly dockerfile: string;
  /** The variables that the container gets, as far as the files show them. */
  readonly env: Variables;
  /** Its entrypoint and command. */
  readonly command: string;
  /** The app's directory in the container. */
  readonly root: string;
  /** The host name of its first route. */
  readonly host: string | undefined;
  /** Whether a database server is in the file or in a variable. */
  readonly hasDatabase: boolean;
  /** Whether the app's own proxy is in front of it. */
  readonly hasProxy: boolean;
}

/** A condition that does not hold leaves a falsy value. */
type Maybe = string | false | undefined;

/** What an app needs in production. */
export interface Needs {
  readonly check?: Maybe;
  readonly migration?: Maybe;
  /** The directories with its data, which are absolute or relative to its root. */
  readonly data?: readonly Maybe[];
  readonly environment?: Readonly<Record<string, Maybe>>;
  /** Maps required variables to where their values come from. */
  readonly secrets?: Readonly<Record<string, Maybe>>;
  /** The changes that only the user can make. */
  readonly edits?: readonly Maybe[];
  /** It redirects to HTTPS, or assumes that clients use it. */
  readonly needsHttps?: boolean;
}

export const RANDOM_SECRET = 'the output of `openssl rand -hex 32`';
