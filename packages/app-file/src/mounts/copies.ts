/** Names the copies of an app's files after their content, so that a spec changes exactly when they do. */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import {
  type Copy,
  type CopyEntry,
  copyVolume,
  type FileOwner,
  isBelow,
  type MountedFiles,
  SECRETS_DIRECTORY,
  type SecretTexts,
  type Spec,
  secretAccess,
  secretPath,
} from '@rollcall/deploy';
import { fitsInSecrets } from '@rollcall/drivers';
import type { ConfigMount } from './sources.ts';
import { treeDigest } from './tree.ts';

interface Inputs {
  readonly cluster: string;
  readonly configs: readonly ConfigMount[];
  readonly secrets: SecretTexts;
  /** Undefined for a service that runs as root. */
  ownerOf(service: string): FileOwner | undefined;
}

/** Returns the specs with their mounted files, and the copies that those need. */
export function withCopies(
  specs: readonly Spec[],
  { cluster, configs, secrets, ownerOf }: Inputs,
): { specs: Spec[]; copies: Copy[] } {
  const copies = new Map<string, Copy>();
  const add = (copy: Omit<Copy, 'volume'>, identity: unknown, isWritable: boolean) => {
    const { source, owner } = copy;
    const digest = createHash('sha256')
      .update(JSON.stringify([cluster, source, owner?.user, identity]))
      .digest('hex');
    const volume = copyVolume(cluster, digest, isWritable);
    copies.set(volume, { ...copy, volume });
    return { volume, source };
  };
  const completed = specs.map((spec) => {
    const { service = '' } = spec;
    const mountedFiles: MountedFiles = {};
    for (const { key, target, entries, isReadOnly } of configs.filter((each) => each.service === service)) {
      // Services share one copy, so that a web server sees what the app or a job writes.
      const writers = configs.filter((each) => each.key === key && !each.isReadOnly);
      const owner = [...writers, { service }].map((each) => ownerOf(each.service)).find(Boolean);
      const copy = add({ source: key, entries, owner }, treeDigest(entries), writers.length > 0);
      mountedFiles[target] = { ...copy, isReadOnly, isSmall: fitsInSecrets(entries) };
    }
    for (const [name, version] of Object.entries(spec.secrets ?? {})) {
      const path = secretPath(name);
      if (!needsMount(path, spec, Object.keys(mountedFiles))) continue;
      const access = secretAccess(spec, name);
      const entries: CopyEntry[] = [
        { path: '', content: secrets.get(version) ?? Buffer.alloc(0), ...access },
      ];
      // The version is random, so the volume's name reveals nothing about the secret.
      const copy = add({ source: name, entries, owner: ownerOf(service) }, [version, access], false);
      mountedFiles[path] = { ...copy, isReadOnly: true, isSmall: fitsInSecrets(entries) };
    }
    return Object.keys(mountedFiles).length > 0
      ? { ...spec, extras: { ...spec.extras, mountedFiles } }
      : spec;
  });
  return { specs: completed, copies: [...copies.values()] };
}

/** A file that is written into the container would end up in a volume, be hidden by a tmpfs, or be rejected. */
function needsMount(path: string, { volumes, tmpfs, readOnly }: Spec, copied: readonly string[]): boolean {
  // That directory gets a volume of its own in these two cases.
  const isSecret = posix.dirname(path) === SECRETS_DIRECTORY;
  const mounted = [...Object.keys({ ...volumes, ...tmpfs }), ...copied];
  return (
    (readOnly && !isSecret) || mounted.some((each) => isBelow(path, each) && !(isSecret && each === '/run'))
  );
}
