/**
 * Sends a query to a node's identity port as well as by gossip, which takes up to 200 ms per hop and may lose it.
 * Nodes of earlier versions ignore the line, and answer the gossiped copy.
 */
import { connect } from 'node:net';
import { ipLiteral } from './endpoint.ts';
import { identityPortFor } from './ports.ts';
import { readLines } from './read-lines.ts';
import type { MemberRecord, QueryBody } from './wire.ts';

export interface DirectQuery extends Pick<QueryBody, 'Name' | 'Payload'> {
  /** The target agent. It is specified because another node may have taken over its address. */
  readonly to: string;
}

/** Enough for the server's greeting and for any answer that gossip could carry. */
const RESPONSE_BYTES_MAX = 2_048;

export function directQueryLine({ to, Name, Payload }: DirectQuery): string {
  return `query ${to} ${Name} ${Buffer.from(Payload).toString('base64url')}\n`;
}

/** Returns undefined for any other line. */
export function parseDirectQuery(line: string): DirectQuery | undefined {
  const [, to, Name, payload] = /^query (\S{1,63}) (\S{1,63}) ([\w-]{1,1400})\n$/.exec(line) ?? [];
  return to && Name && payload ? { to, Name, Payload: Buffer.from(payload, 'base64url') } : undefined;
}

/** Returns the member's sealed answer; undefined if there is none before the signal aborts. Never rejects. */
export async function askDirectly(
  { Name: to, Addr, Port }: MemberRecord,
  { Name, Payload }: QueryBody,
  signal: AbortSignal,
): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const host = ipLiteral(Addr);
  if (host === undefined) return undefined;
  const socket = connect({ host, port: identityPortFor(Port), signal }).on('error', () => undefined);
  socket.write(directQueryLine({ to, Name, Payload }));
  const response = await readLines(socket, RESPONSE_BYTES_MAX, 2).catch(() => '');
  socket.destroy();
  const [, answer] = /^rollcall .*\n([^\n]+)\n$/.exec(response) ?? [];
  return answer === undefined ? undefined : Buffer.from(answer);
}
