import { execFile } from 'node:child_process';
import { posix, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { Repository } from '@rollcall/deploy';

/** How the checked-out commit relates to another one. */
export type Ancestry = 'contains' | 'behind' | 'diverged' | 'unknown';

/** The Git checkout that an app file is in. */
export class Checkout {
  readonly repository: Repository;
  readonly head: { readonly id: string; readonly time: number };
  readonly isShallow: boolean;
  /** The path from the root of the checkout to its `directory`. */
  readonly prefix: string;
  readonly #directory: string;

  /** @returns undefined outside a repository, before its first commit, or without Git */
  static async read(directory: string): Promise<Checkout | undefined> {
    const [place, head, roots, remotes = ''] = await Promise.all([
      git(directory, 'rev-parse', '--is-shallow-repository', '--show-toplevel', '--show-prefix'),
      git(directory, 'rev-list', '--timestamp', '--max-count=1', 'HEAD', '--'),
      git(directory, 'rev-list', '--max-parents=0', 'HEAD', '--'),
      git(directory, 'remote'),
    ]);
    if (place === undefined || head === undefined || roots === undefined) return undefined;
    const [shallow, top = '', prefix = ''] = place.split('\n');
    const [time, id = ''] = head.split(' ');
    const names = remotes.split('\n');
    const remote = names.includes('origin') ? 'origin' : names[0];
    const url = remote && (await git(directory, 'remote', 'get-url', '--', remote));
    const isShallow = shallow === 'true';
    const repository = { location: parseRemote(url || top, top), roots: isShallow ? [] : roots.split('\n') };
    return new Checkout(directory, { repository, head: { id, time: Number(time) }, isShallow, prefix });
  }

  private constructor(
    directory: string,
    state: Pick<Checkout, 'repository' | 'head' | 'isShallow' | 'prefix'>,
  ) {
    this.#directory = directory;
    this.repository = state.repository;
    this.head = state.head;
    this.isShallow = state.isShallow;
    this.prefix = state.prefix;
  }

  /** The abbreviated commit, followed by `+` if tracked files have changed. */
  async describe(): Promise<string> {
    return (await git(this.#directory, 'describe', '--always', '--dirty=+', '--exclude=*')) ?? this.head.id;
  }

  async userName(): Promise<string | undefined> {
    return await git(this.#directory, 'config', 'user.name');
  }

  async tracks(path: string): Promise<boolean> {
    return await this.#succeeds('--literal-pathspecs', 'ls-files', '--error-unmatch', '--', path);
  }

  /** @param commit a full or abbreviated ID. It comes from the server, so anything else is `unknown`. */
  async ancestry(commit: string): Promise<Ancestry> {
    if (!/^[0-9a-f]{4,64}$/.test(commit) || !(await this.#succeeds('cat-file', '-e', `${commit}^{commit}`)))
      return 'unknown';
    if (await this.#succeeds('merge-base', '--is-ancestor', commit, 'HEAD')) return 'contains';
    return (await this.#succeeds('merge-base', '--is-ancestor', 'HEAD', commit)) ? 'behind' : 'diverged';
  }

  async #succeeds(...words: string[]): Promise<boolean> {
    return (await git(this.#directory, ...words)) !== undefined;
  }
}

/** @returns undefined if the command fails */
export async function git(cwd: string, ...words: string[]): Promise<string | undefined> {
  // A partial clone would otherwise fetch an unknown commit, and might prompt for a password.
  const env = { ...process.env, GIT_NO_LAZY_FETCH: '1', GIT_TERMINAL_PROMPT: '0' };
  return await promisify(execFile)('git', words, { cwd, env }).then(
    ({ stdout }) => stdout.trim(),
    () => undefined,
  );
}

/**
 * Reduces the SSH and HTTPS addresses of a repository to `host/path`, and a local one to its absolute path.
 *
 * @param base the directory that a relative path starts from
 */
export function parseRemote(url: string, base: string): string {
  const bare = url.replace(/(\/?\.git)?\/*$/i, '');
  const [, host, path = ''] =
    /^(?!file:)[\w+.:-]+:\/\/(?:.*@)?(\[.*\]|[^/:]+)(?::\d*)?([^?#]*)/i.exec(bare) ??
    /^(?!file:)(?:[^/]*@)?(\[.*\]|[^/:]+):(.*)/i.exec(bare) ??
    [];
  if (host === undefined) return resolve(base, bare.replace(/^file:\/\//i, ''));
  // Azure DevOps and Bitbucket Server have these segments in only one of the two addresses.
  const common = posix.join('/', path).replace(/^\/(v3|scm)(?=\/.+\/)|\/_git(?=\/)/, '');
  return `${host}${common}`.toLowerCase();
}
