/** A volume exists on one host only, so tasks get a small copy as Swarm secrets, one for each file. */
import { posix } from 'node:path';
import { type CopyEntry, isWritableCopy, type Spec, secretPath } from '@rollcall/deploy';

export const SECRET_BYTES = 500 * 1024;
const ENTRIES_MAX = 50;

/** A secret cannot be empty, executable or a link. */
export function fitsInSecrets(entries: readonly CopyEntry[]): boolean {
  const fits = ({ path, content, mode }: CopyEntry) =>
    content
      ? content.length > 0 && content.length < SECRET_BYTES && (mode & 0o111) === 0
      : path === '' || entries.some((each) => posix.dirname(each.path) === path);
  return entries.length <= ENTRIES_MAX && entries.every(fits);
}

/** The mounted files by path, without those that are secrets anyway. */
export function taskCopies({ secrets = {}, extras = {} }: Spec) {
  const paths = Object.keys(secrets).map(secretPath);
  return Object.entries(extras.mountedFiles ?? {}).filter(([path]) => !paths.includes(path));
}

/** Why a service needs the manager's volume of a copy; undefined if it does not. */
export function whyCopyPins(spec: Spec): string | undefined {
  for (const [, { source, volume, isSmall }] of taskCopies(spec)) {
    if (!isSmall) return `${source} does not fit in Swarm secrets`;
    if (isWritableCopy(volume)) return `${source} is mounted without :ro`;
  }
  return undefined;
}
