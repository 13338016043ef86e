/** https://docs.docker.com/build/concepts/context/#dockerignore-files. Paths are relative, and separated by `/`. */
import { posix } from 'node:path';

const WILDCARD = /[*?[\\]/;
const TOKEN = /\*\*\/?|\\.|\[(?:\\.|[^\]\\])+\]|./gsu;

export class PathPattern {
  readonly #text: string;
  readonly #expression: RegExp;

  /** @throws SyntaxError for an invalid character class */
  constructor(text: string) {
    this.#text = posix.normalize(text).replace(/^\/|\/$/g, '');
    const source = this.#text.replace(TOKEN, (token, index: number) => {
      const rest = this.#text.slice(index + token.length);
      // Docker treats `**.md` as a suffix, and any other `**` before the end as whole directories.
      if (token === '**' && (rest === '' || (index === 0 && !WILDCARD.test(rest)))) return '.*';
      if (token.startsWith('**')) return '(?:.*/)?';
      if (token === '*') return '[^/]*';
      if (token === '?') return '[^/]';
      if (/^\[./s.test(token)) return token;
      return token.replace(/^\\(?=.)/s, '').replace(/[$()*+.?[\\\]^{|}]/, '\\$&');
    });
    this.#expression = new RegExp(`^${source}$`, 'su');
  }

  /** The number of segments in the longest match among a path and its parents; 0 without a match. */
  depthIn(path: string): number {
    const segments = path.split('/');
    return (
      segments.findLastIndex((_, last) => this.#expression.test(segments.slice(0, last + 1).join('/'))) + 1
    );
  }

  mayMatchBelow(directory: string): boolean {
    const [own, given] = [this.#text.split('/'), directory.split('/')];
    for (const [index, segment] of given.entries()) {
      const wanted = own[index] ?? '';
      if (wanted.includes('**')) return true;
      if (wanted !== segment && !WILDCARD.test(wanted)) return false;
    }
    return own.length > given.length;
  }
}

export class Dockerignore {
  readonly #rules: { readonly pattern: PathPattern; readonly isException: boolean }[];

  /** @throws SyntaxError as `PathPattern` */
  constructor(text: string) {
    this.#rules = text
      .replace(/^\uFEFF/, '')
      .split('\n')
      .filter((line) => !line.startsWith('#') && line.trim() !== '')
      .map((line) => ({
        pattern: new PathPattern(line.trim().replace(/^!\s*/, '')),
        isException: line.trim().startsWith('!'),
      }));
  }

  /** The last matching rule decides. If it matches only a parent of an exception, a builder may still see the path. */
  ignores(path: string): boolean {
    let isIgnored = false;
    let exceptedAt = 1;
    for (const { pattern, isException } of this.#rules) {
      const depth = pattern.depthIn(path);
      if (isException && depth > 0) [isIgnored, exceptedAt] = [false, Math.max(depth, exceptedAt)];
      else if (depth >= exceptedAt) isIgnored = true;
    }
    return isIgnored;
  }

  mayExceptBelow(directory: string): boolean {
    return this.#rules.some(({ pattern, isException }) => isException && pattern.mayMatchBelow(directory));
  }
}
