import { crypto } from './crypto.ts';
import { MembershipError } from './errors.ts';

/** Key sizes in bytes for AES-128, AES-192 and AES-256. */
const KEY_SIZES = [16, 24, 32];

/** A new key for all nodes of a cluster: 32 random bytes, base64. */
export function generateGossipKey(): string {
  return crypto().randomBytes(32).toString('base64');
}

/**
 * Validates a base64 gossip key and returns it trimmed, because a key file may end with a newline. Throws
 * `GOSSIP_KEY_INVALID`; the message never includes the key.
 */
export function parseGossipKey(text: string): string {
  const key = text.trim();
  const bytes = Buffer.from(key, 'base64');
  // Buffer ignores characters that are not base64, but Serf rejects them.
  if (bytes.toString('base64') !== key) {
    throw new MembershipError('GOSSIP_KEY_INVALID', 'The gossip key is not base64');
  }
  if (!KEY_SIZES.includes(bytes.length)) {
    throw new MembershipError(
      'GOSSIP_KEY_INVALID',
      `The gossip key has ${bytes.length} bytes; it must have 16, 24 or 32`,
    );
  }
  return key;
}
