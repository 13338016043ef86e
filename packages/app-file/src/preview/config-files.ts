/** Replaces production's env files and secrets in `config` mounts. A CI runner may have only the preview's. */

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import type { Substitutes } from '../file/env-files.ts';
import { type ConfigMount, pathWithin } from '../mounts/sources.ts';
import { modeOf } from '../mounts/tree.ts';

export function configSource(path: string, substitutes: Substitutes): string {
  const substitute = substitutes.get(path);
  return substitute && existsSync(substitute) ? substitute : path;
}

/** @returns nothing for a mounted file that has no substitute */
export function withSubstitutes(config: ConfigMount, substitutes: Substitutes): ConfigMount[] {
  const entries = new Map(config.entries.map((entry) => [entry.path, entry]));
  const hasParent = (path: string) => entries.has(posix.dirname(path).replace(/^\.$/, ''));
  for (const [original, substitute] of substitutes) {
    // Either may be a symbolic link.
    const paths = [pathWithin(config.path, original), pathWithin(resolved(config.path), resolved(original))];
    for (const path of paths.filter((each) => each !== undefined).filter(hasParent)) {
      if (!existsSync(substitute)) entries.delete(path);
      else entries.set(path, { path, mode: modeOf(statSync(substitute)), content: readFileSync(substitute) });
    }
  }
  const sorted = [...entries.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
  return sorted.length > 0 ? [{ ...config, entries: sorted }] : [];
}

function resolved(path: string): string {
  return existsSync(path) ? realpathSync(path) : path;
}
