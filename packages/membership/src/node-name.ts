import { crypto } from './crypto.ts';

const NODE_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;
const MAX_SHOWN = 60;

/**
 * Whether this is a valid node name: up to 63 characters from `A-Z a-z 0-9 . _ -`, starting with a letter or
 * digit. Serf accepts any bytes, but only a valid name is safe as a file name, server name or command
 * argument.
 */
export function isNodeName(name: string): boolean {
  return NODE_NAME.test(name);
}

/**
 * Makes an invalid name safe to show: every byte but letters, digits, `_` and `-` becomes `%XX`, and the first byte
 * always does, so that the result is never a valid name. A long one is cut and ends in a hash of the whole.
 */
export function escapeNodeName(name: string): string {
  let shown = '';
  for (const byte of Buffer.from(name)) {
    const character = String.fromCharCode(byte);
    shown += shown !== '' && /[A-Za-z0-9_-]/.test(character) ? character : percent(byte);
  }
  if (shown.length <= MAX_SHOWN) return shown || '%';
  const hash = crypto().createHash('sha256').update(name).digest('hex').slice(0, 8);
  return `${shown.slice(0, MAX_SHOWN)}%${hash}`;
}

function percent(byte: number): string {
  return `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
}
