import { isIP } from 'node:net';
import type { MemberRecord } from './wire.ts';

export interface Endpoint {
  /** A name or an IP address, IPv6 without brackets. */
  host: string;
  port: number;
}

const HOST_NAME = /^[A-Za-z0-9_]([A-Za-z0-9._-]{0,252})$/;

/** Reads `host`, `host:port`, `[IPv6]`, `[IPv6]:port` or a bare IPv6 address; undefined for anything else. */
export function parseEndpoint(text: string, defaultPort: number): Endpoint | undefined {
  // The first call of Node's isIP takes some 10 ms, and most hosts are names.
  if (text.includes(':') && isIP(text) === 6) return { host: text, port: defaultPort };
  const [, bracketed, plain = '', digits] = /^(?:\[([^\]]+)\]|([^:[\]]+))(?::(\d{1,5}))?$/.exec(text) ?? [];
  const isHost = bracketed === undefined ? HOST_NAME.test(plain) : isIP(bracketed) !== 0;
  const port = digits === undefined ? defaultPort : Number(digits);
  return isHost && port >= 1 && port <= 65_535 ? { host: bracketed ?? plain, port } : undefined;
}

/** `host:port`, with brackets where IPv6 needs them. */
export function formatEndpoint(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns a member's gossip endpoint, or undefined if its address is invalid. */
export function endpointOf({ Addr, Port }: MemberRecord): string | undefined {
  const ip = ipLiteral(Addr);
  return ip && formatEndpoint(ip, Port);
}

const V4_MAPPED = '00000000000000000000ffff';

/** Formats a 4-byte or 16-byte address as an IP literal. Returns undefined for any other length. */
export function ipLiteral(bytes: Uint8Array): string | undefined {
  if (bytes.length === 4) return bytes.join('.');
  if (bytes.length !== 16) return undefined;
  const hex = Buffer.from(bytes).toString('hex');
  if (hex.startsWith(V4_MAPPED)) return bytes.slice(12).join('.');
  // URL writes IPv6 in its canonical form (RFC 5952).
  const { hostname } = new URL(`http://[${hex.match(/.{4}/g)?.join(':')}]`);
  return hostname.slice(1, -1);
}
