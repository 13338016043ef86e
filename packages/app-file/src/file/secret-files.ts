/** A service's `secrets` and `configs`. Their contents are copied, so that they also work on a remote engine. */
import { posix } from 'node:path';
import { type ExtraSettings, SECRETS_DIRECTORY } from '@rollcall/deploy';
import type { FileSource } from './app.ts';
import type { CommonKeys, ProjectKeys } from './keys.ts';

const READABLE = 0o444;

/** Each has the name under which a spec lists it. */
function namedFiles(keys: CommonKeys) {
  return (['secrets', 'configs'] as const).flatMap((kind) =>
    (keys[kind] ?? []).map(({ source = '', target = source, ...access }) => {
      const path = posix.resolve(kind === 'secrets' ? SECRETS_DIRECTORY : '/', target);
      return {
        ...access,
        kind,
        source,
        name: posix.dirname(path) === SECRETS_DIRECTORY ? posix.basename(path) : path,
      };
    }),
  );
}

export function fileSources(keys: CommonKeys, project: ProjectKeys): Map<string, FileSource> {
  return new Map(
    namedFiles(keys).map(({ name, kind, source }) => {
      const { file, environment: variable, content = '' } = project[kind]?.[source] ?? {};
      return [name, file ? { file } : variable ? { variable } : { content }];
    }),
  );
}

/** Defaults are omitted even if they are written, so that they do not change a spec. */
export function secretPermissions(keys: CommonKeys): ExtraSettings['secretPermissions'] {
  const custom = namedFiles(keys).filter(({ mode = READABLE, uid, gid }) => mode !== READABLE || uid || gid);
  return Object.fromEntries(
    custom.map(({ name, mode = READABLE, uid, gid }) => [
      name,
      { mode, ...(uid !== undefined && { uid }), ...(gid !== undefined && { gid }) },
    ]),
  );
}
