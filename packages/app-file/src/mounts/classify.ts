/** How `init` tells configuration, data and development sources apart. */

import { posix } from 'node:path';
import { DATABASE_TARGET } from '@rollcall/deploy/internal';
import type { Kind } from '../file/mount-keys.ts';

/** What a mounted path looks like on this machine. */
export interface SourceFacts {
  readonly key: string;
  /** `other` is a socket, a device, or something that the user cannot read. */
  readonly type: 'file' | 'directory' | 'missing' | 'other';
  /** The entries of a directory, without placeholders such as `.gitkeep`. */
  readonly names: readonly string[];
  readonly isTracked: boolean;
  readonly isIgnored: boolean;
  /** Another user owns some of its entries, as after a container has written them. */
  readonly hasOtherOwner: boolean;
  readonly isTooLarge: boolean;
}

export interface Use {
  readonly target: string;
  readonly isReadOnly: boolean;
}

const DATABASE_FILE = /^(PG_VERSION|ibdata1|WiredTiger|dump\.rdb|appendonlydir)$/;
const DATA_FILE = /(\.(db|sqlite3?|rdb|aof|log)|(^|\/)acme\.json)$/i;
const DATA_NAME =
  /(data|(^|[._-])(db|databases?|storage|uploads?|media|files|logs?|backups?|cache|state|letsencrypt|certbot|acme|library|downloads))\d*([._-]|$)/i;
export const CONFIG_TARGET = /\/etc\/(?!letsencrypt)|\.d(\/|$)/;
const CONFIG_FILE =
  /(\.(conf|cnf|cfg|ini|ya?ml|json|toml|xml|env|properties|template|sql|sh|js|py|php|html|pem|crt|key|txt)|[a-z]file)$/;
const BUILD_OUTPUT = /^(dist|build|out|_site|target|vendor)$/;
const PROJECT_FILE =
  /^(package\.json|composer\.json|requirements\.txt|pyproject\.toml|Gemfile|go\.mod|index\.(php|html))$/;

/** Whether a path is data or configuration for all services that mount it. */
export function classify(facts: SourceFacts, uses: readonly Use[]): Exclude<Kind, 'development'> {
  const { key, type, names, isTracked, isIgnored, isTooLarge, hasOtherOwner } = facts;
  const name = posix.basename(key);
  const written = uses.filter(({ isReadOnly }) => !isReadOnly).map(({ target }) => target);
  // Such as ~/.ssh and ~/.aws: personal credentials must not reach a server unasked.
  if (/^~(\/\.|$)/.test(key)) return type === 'file' ? 'data-file' : 'data';
  if (type === 'other') return 'data';
  if (type !== 'directory') {
    if (DATA_FILE.test(key) && (written.length > 0 || !isTracked)) return 'data-file';
    if (type === 'file' || CONFIG_FILE.test(name))
      return written.length > 0 && /^(db|data|database|state)\.json$/.test(name) ? 'data-file' : 'config';
    return BUILD_OUTPUT.test(name) && uses.length === 1 ? 'config' : 'data';
  }
  if (
    written.some((target) => DATABASE_TARGET.test(target)) ||
    names.some((each) => DATABASE_FILE.test(each))
  )
    return 'data';
  const isConfigTarget = uses.some(({ target }) => CONFIG_TARGET.test(target));
  if (names.length === 0) return isTracked && written.length === 0 && isConfigTarget ? 'config' : 'data';
  if (name === '.' || name === '..' || BUILD_OUTPUT.test(name)) return 'config';
  if (!isTracked && (isTooLarge || (key.startsWith('~') && written.length > 0 && !isConfigTarget)))
    return 'data';
  if (written.length === 0) return isIgnored && DATA_NAME.test(name) ? 'data' : 'config';
  const isFilled = hasOtherOwner || written.some((target) => /^\/var\/(lib|log|spool)\/[^/]+$/.test(target));
  if (isIgnored || (isFilled && !isTracked && !isConfigTarget)) return 'data';
  if (isConfigTarget || names.some((each) => PROJECT_FILE.test(each))) return 'config';
  const isNamedAsData = [key, ...written].some((path) => DATA_NAME.test(posix.basename(path)));
  return isNamedAsData || (!isTracked && names.some((each) => DATA_FILE.test(each))) ? 'data' : 'config';
}
