import { posix } from 'node:path';
import { instructions } from '../../dockerfile/dockerfile.ts';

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
  for (const words of instructions(dockerfile.replaceAll('\r\n', '\n'))) {
    const [keyword = '', ...rest] = /^ONBUILD$/i.test(words[0] ?? '') ? words.slice(1) : words;
    const start = rest.findIndex((word) => !word.startsWith('--'));
    const flags = start < 0 ? rest : rest.slice(0, start);
    if (/^RUN$/i.test(keyword)) paths.push(...flags.flatMap(mountedPath));
    if (!/^(?:COPY|ADD)$/i.test(keyword) || flags.some((flag) => /^--(?:from|checksum)=/.test(flag)))
      continue;
    const sources = operands(rest.slice(flags.length)).slice(0, -1);
    if (/^ADD$/i.test(keyword) && sources.some((source) => MAYBE_REMOTE.test(source))) return undefined;
    paths.push(...sources.filter((source) => !source.startsWith('<<')));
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
