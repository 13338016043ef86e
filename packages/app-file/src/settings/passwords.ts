import { createHash } from 'node:crypto';
import { isPasswordHash, splitUser } from '@rollcall/service-settings';
import { compareSync, hashSync } from 'bcryptjs';

/** OWASP's minimum. A balancer needs about 60 ms for each new login. */
const BCRYPT_COST = 10;

/**
 * Replaces the password in `NAME:PASSWORD` with a bcrypt hash, so that it appears in no container's environment. Anything that
 * is already a hash is returned as it is, to be validated with the other settings.
 *
 * @param existing the service's current users. One with the same password is reused, so that repeating a command replaces no
 *   node.
 */
export function hashPassword(user: string, existing: readonly string[]): string {
  const { name, secret } = splitUser(user) ?? {};
  if (secret === undefined || isPasswordHash(secret)) return user;
  const unchanged = existing.find((each) => {
    const stored = splitUser(each);
    return stored !== undefined && stored.name === name && matches(secret, stored.secret);
  });
  return unchanged ?? `${name}:${hashSync(secret, BCRYPT_COST)}`;
}

function matches(password: string, hash: string): boolean {
  if (hash.startsWith('$2')) return compareSync(password, hash);
  const [, salt, digest] = /^sha256:(.*):(.*)$/.exec(hash) ?? [];
  return createHash('sha256').update(`${salt}${password}`).digest('hex') === digest;
}
