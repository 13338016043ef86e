/** An entry of `ports` or `expose`: https://docs.docker.com/reference/compose-file/services/#ports */

import { isLoopback, parseAddress } from '@rollcall/deploy';
import * as v from 'valibot';
import { interpolate, type Variables } from './variables.ts';

const scalar = v.pipe(v.union([v.string(), v.number()]), v.transform(String));

export const portEntry = v.union([
  scalar,
  v.object({
    target: scalar,
    published: v.nullish(scalar),
    host_ip: v.nullish(scalar),
    protocol: v.nullish(scalar),
  }),
]);
export type PortEntry = v.InferOutput<typeof portEntry>;

/** An omitted part is empty. A port may be a range. */
interface Parts {
  readonly address: string;
  readonly published: string;
  readonly target: string;
  readonly protocol: string;
}

/** The parts with their variables filled in. */
export interface PortMapping extends Parts {
  /** The same parts with their variables, except for one that spans several parts. */
  readonly written: Parts;
}

export function readPort(entry: PortEntry, variables: Variables): PortMapping {
  const fill = (text: string) => interpolate(text, variables);
  const raw = partsOf(entry);
  const parts = typeof entry === 'string' ? partsOf(fill(entry)) : eachPart((key) => fill(raw[key]));
  return { ...parts, written: eachPart((key) => (fill(raw[key]) === parts[key] ? raw[key] : parts[key])) };
}

/** A private address counts as public, because cloud providers map a server's public address to it. */
export function isPublic({ address }: Parts): boolean {
  return !isLoopback(parseAddress(address) ?? '');
}

/**
 * Moves an entry to the loopback address, both with the given variables and in a checkout that has none. The entry
 * keeps as many of its variables as that allows.
 *
 * @returns the new entry, or for the long syntax the new `host_ip`; undefined if nothing has to change
 */
export function onLoopback(entry: PortEntry, variables: Variables): string | undefined {
  const current = readPort(entry, variables);
  if (!isPublic(current) && !isPublic(readPort(entry, {}))) return undefined;
  // A file may list a port once for each family, and the two must not collide.
  const isIpv6 = current.address.includes(':');
  if (typeof entry !== 'string') return isIpv6 ? '::1' : '127.0.0.1';
  const format = ({ published, target, protocol }: Parts) =>
    `${isIpv6 ? '[::1]' : '127.0.0.1'}:${published}:${target}${protocol && `/${protocol}`}`;
  const isFit = (text: string) =>
    format(readPort(text, variables)) === format(current) &&
    [variables, {}].every((each) => !isPublic(readPort(text, each)));
  const candidates = [
    entry.replace(/\b0\.0\.0\.0\b/, '127.0.0.1'),
    `127.0.0.1:${entry}`,
    format(current.written),
  ];
  return candidates.find(isFit) ?? format(current);
}

function eachPart(read: (key: keyof Parts) => string): Parts {
  return {
    address: read('address'),
    published: read('published'),
    target: read('target'),
    protocol: read('protocol'),
  };
}

/** The short syntax is `[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]`, where an IPv6 address needs no brackets. */
function partsOf(entry: PortEntry): Parts {
  if (typeof entry !== 'string') return eachPart((key) => entry[key === 'address' ? 'host_ip' : key] ?? '');
  const [mapping = '', protocol = ''] = splitOutsideVariables(entry, '/');
  const parts = splitOutsideVariables(mapping, ':');
  return {
    address: parts.slice(0, -2).join(':'),
    published: parts.at(-2) ?? '',
    target: parts.at(-1) ?? '',
    protocol,
  };
}

function splitOutsideVariables(text: string, separator: string): string[] {
  const parts = [''];
  let depth = 0;
  for (const character of text) {
    depth += Number(character === '{') - Number(character === '}');
    parts.push(character === separator && depth === 0 ? '' : `${parts.pop()}${character}`);
  }
  return parts;
}
