/** The `docker run` options for a service's nodes, with Docker's names and syntax, and their `-rm` counterparts. */

import { homedir } from 'node:os';
import { posix, resolve } from 'node:path';
import { CliError, type RunOptions, type SecretFile } from '@rollcall/deploy';
import { filePath } from './common-options.ts';
import { containerOptions, parseBytes } from './container-options.ts';
import { list, type Option, pairs, repeated, single } from './options.ts';

/** The mount options that `docker run --volume` accepts. */
const VOLUME_OPTIONS =
  'ro rw z Z shared rshared slave rslave private rprivate nocopy consistent cached delegated'.split(' ');
const VOLUME_NAME = /^[A-Za-z0-9][\w.-]+$/;
/** Matches SOURCE:TARGET:OPTIONS, where SOURCE may start with a Windows drive letter. */
const VOLUME = /^(?:((?:[A-Za-z]:(?=[\\/]))?[^:]+):)?(\/[^:]*)(?::([A-Za-z,]+))?$/;

/** Parses a volume in `docker run` syntax and makes a host path absolute. Returns undefined if it is invalid. */
export function parseVolume(text: string): string | undefined {
  const [, source, path = '', options] = VOLUME.exec(text) ?? [];
  const target = posix.normalize(path).replace(/\/$/, '');
  if (target === '' || target === '.') return undefined;
  if (source === undefined) return options === undefined ? target : undefined;
  if (options?.split(',').some((each) => !VOLUME_OPTIONS.includes(each))) return undefined;
  const from = VOLUME_NAME.test(source) ? source : hostDirectory(source);
  return from && [from, target, ...(options === undefined ? [] : [options])].join(':');
}

function hostDirectory(source: string): string | undefined {
  return /^[.~]|[\\/]/.test(source) ? resolve(source.replace(/^~(?=\/|$)/, homedir())) : undefined;
}

/** Docker rejects lower limits. */
const MEMORY_MIN = 6 * 1024 ** 2;

/** Parses a memory limit into bytes; 0 means no limit. */
export function parseMemory(text: string): number | undefined {
  const bytes = parseBytes(text);
  return bytes && bytes < MEMORY_MIN ? undefined : bytes;
}

/** Parses `id=NAME,src=FILE`, the syntax of `docker build --secret`. Compose spells it `source`. */
export function parseSecret(text: string): SecretFile | undefined {
  const [, id, file] = /^(?:type=file,)?id=([\w][\w.-]{0,63}),(?:src|source)=(.+)$/.exec(text) ?? [];
  const [, other, name] = /^(?:src|source)=(.+),id=([\w][\w.-]{0,63})$/.exec(text) ?? [];
  if (id !== undefined && file !== undefined) return { name: id, file };
  return name !== undefined && other !== undefined ? { name, file: other } : undefined;
}

const name = { allowed: 'a name', read: (text: string) => (/^[^\s=,:/]+$/.test(text) ? text : undefined) };
const removed = (description: string) => list(single({ description, placeholder: 'NAME', ...name }));
/** These network modes cannot be combined with the cluster's network. */
const SPECIAL_NETWORKS = ['host', 'none', 'default'];

export const VOLUME_SYNTAX =
  'SOURCE:TARGET, with a volume name or a host path such as ./data, and an absolute container path, ' +
  `optionally followed by ":" and any of ${VOLUME_OPTIONS.join(', ')}`;

export function volumeRemoval(description: string) {
  return repeated(
    single({
      description,
      placeholder: 'TARGET',
      allowed: 'an absolute path',
      read: (text) => (text.startsWith('/') ? parseVolume(text) : undefined),
    }),
  );
}

export const runOptions = {
  'env-file': repeated(
    filePath({ description: 'Read environment variables from a file; --env takes precedence' }),
  ),
  volume: repeated(
    single({
      description: 'Mount a volume or a host directory',
      placeholder: 'SOURCE:TARGET[:ro]',
      alias: 'v',
      allowed: VOLUME_SYNTAX,
      read: parseVolume,
    }),
  ),
  'volume-rm': volumeRemoval('Unmount the volume at this container path'),
  memory: single({
    description: 'Memory limit of each node, such as 512m; 0 for no limit',
    placeholder: 'SIZE',
    alias: 'm',
    allowed: 'a size of at least 6m with the unit b, k, m or g, such as 512m, or 0 for no limit',
    read: parseMemory,
  }),
  cpus: single({
    description: 'CPU limit of each node, such as 1.5; 0 for no limit',
    placeholder: 'N',
    allowed: 'a number of CPUs of at least 0.01, such as 1.5, or 0 for no limit',
    read: (text) =>
      /^(\d{1,4}(\.\d{1,9})?|\.\d{1,9})$/.test(text) && (Number(text) === 0 || Number(text) >= 0.01)
        ? Number(text)
        : undefined,
  }),
  network: list(
    single({
      description: 'Connect the nodes to an additional network',
      placeholder: 'NAME',
      allowed: `a network name, and not ${SPECIAL_NETWORKS.join(', ')}`,
      read: (text) => (SPECIAL_NETWORKS.includes(text) ? undefined : name.read(text)),
    }),
  ),
  'network-rm': removed('Disconnect the nodes from a network'),
  label: labels(),
  'label-rm': list(
    single({ description: 'Remove a label', placeholder: 'NAME', allowed: 'a label name', read: labelName }),
  ),
  secret: repeated(
    single({
      description: 'Provide a file at /run/secrets/NAME',
      placeholder: 'id=NAME,src=FILE',
      allowed: 'id=NAME,src=FILE',
      read: parseSecret,
    }),
  ),
  'secret-rm': removed('Remove a secret'),
  ...containerOptions,
} satisfies Record<keyof RunOptions, unknown>;

/** Picks the run options from the values of a command. */
export function pickRunOptions(values: RunOptions): RunOptions {
  const names = Object.keys(runOptions) as (keyof RunOptions)[];
  return Object.fromEntries(names.map((each) => [each, values[each]]));
}

const RESERVED_LABEL_PREFIX = 'rollcall.';

function labelName(text: string): string | undefined {
  return /^[^\s=]+$/.test(text) ? text : undefined;
}

/** Accepts NAME=VALUE, or NAME alone for an empty value. */
function labels(): Option<Readonly<Record<string, string>> | undefined> {
  const option = pairs({ description: 'Set a container label', alias: 'l' });
  return {
    ...option,
    parse: (given, written) => {
      const named = given?.map((text) => (text.includes('=') ? text : `${text}=`));
      const all = option.parse(named, written);
      const own = Object.keys(all ?? {}).find((each) => each.startsWith(RESERVED_LABEL_PREFIX));
      if (own === undefined) return all;
      const why = `labels that start with ${RESERVED_LABEL_PREFIX} are reserved for Rollcall`;
      throw new CliError('USAGE', `${written} ${own} is not allowed: ${why}`);
    },
  };
}
