import { posix } from 'node:path';
import { instructionsOf } from '@rollcall/images/internal';

export const WHOLE_CONTEXT = '**';

/** A URL, a Git address, or a variable that may be either. */
const MAYBE_REMOTE = /^(?:\w+:\/\/|[\w.-]+@[\w.-]+:|\w*\$)/;

/**
 * Returns patterns for everything that a Dockerfile reads from its context.
 *
 * @returns undefined if it adds remote files without a checksum, which the builder checks in every build
 */
export function copiedPaths(dockerfile: string): string[] | undefined {
  const paths: string[] = [];
  for (const { keyword, flags, words } of instructionsOf(dockerfile)) {
    if (keyword === 'RUN') paths.push(...flags.flatMap(mountedPath));
    if (!['COPY', 'ADD'].includes(keyword) || flags.some((flag) => /^--(?:from|checksum)=/.test(flag)))
      continue;
    const sources = operands(words).slice(0, -1);
    if (keyword === 'ADD' && sources.some((source) => MAYBE_REMOTE.test(source))) return undefined;
    paths.push(...sources);
  }
  return paths.map((path) => (!/[$\\`"']/.test(path) && posix.resolve('/', path).slice(1)) || WHOLE_CONTEXT);
}

/** A builder's output shows the JSON form without its quotes. */
function operands(words: readonly string[]): string[] {
  const [, list] = /^\[(.*)\]$/.exec(words.join(' ')) ?? [];
  return (list?.split(',') ?? words).map((word) => word.trim().replace(/^(["'])(.*)\1$/, '$2'));
}

function mountedPath(flag: string): string[] {
  const [, options] = /^--mount=(.*)/.exec(flag) ?? [];
  if (options === undefined || /(?:^|,)(?:from=\w|type=(?:cache|secret|ssh|tmpfs)\b)/.test(options))
    return [];
  return [/(?:^|,)(?:source|src)=([^,]*)/.exec(options)?.[1] ?? '.'];
}
