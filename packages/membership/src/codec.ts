import { type DecoderOptions, decodeMultiStream, encode } from '@msgpack/msgpack';
import * as v from 'valibot';
import { MembershipError } from './errors.ts';
import { ResponseHeader } from './wire.ts';

/** A response or a stream record: a header and an optional body. */
export interface Frame {
  seq: number;
  /** The agent's own message; empty for success. */
  error: string;
  body?: unknown;
}

const PROTO = '__proto__';

/**
 * These limits are far above what an agent sends (about 1 kB per member), but low enough that a server other
 * than Serf cannot make the decoder buffer gigabytes.
 */
const DECODING: DecoderOptions = {
  maxStrLength: 1 << 20,
  maxBinLength: 1 << 20,
  maxExtLength: 1 << 10,
  maxArrayLength: 1 << 20,
  maxMapLength: 1 << 16,
  // The decoder rejects a map with the key __proto__: one node with such a tag would hide all members.
  keyDecoder: {
    canBeCached: (byteLength) => byteLength === PROTO.length,
    decode: (bytes, offset, byteLength) => {
      const key = Buffer.from(bytes.subarray(offset, offset + byteLength)).toString();
      return key === PROTO ? `not ${PROTO}` : key;
    },
  },
};

/** Encodes a request: the header, followed by the body if the command has one. */
export function encodeRequest(command: string, seq: number, body?: object): Uint8Array {
  const header = encode({ Command: command, Seq: seq });
  return body === undefined ? header : Buffer.concat([header, encode(body)]);
}

/**
 * Decodes frames from a byte stream. The protocol does not mark values as headers or bodies, so `bodyFollows`
 * is called for each header, after all earlier frames have been handled. Throws `RPC_GARBLED` on invalid
 * data. A truncated final frame is dropped.
 */
export async function* readFrames(
  chunks: AsyncIterable<Uint8Array>,
  bodyFollows: (header: ResponseHeader) => boolean,
): AsyncGenerator<Frame, void> {
  let header: ResponseHeader | undefined;
  for await (const value of decodeValues(chunks)) {
    if (header) {
      yield { seq: header.Seq, error: header.Error, body: value };
      header = undefined;
      continue;
    }
    header = parseHeader(value);
    if (bodyFollows(header)) continue;
    yield { seq: header.Seq, error: header.Error };
    header = undefined;
  }
}

async function* decodeValues(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<unknown, void> {
  let failure: unknown;
  const watched = (async function* () {
    try {
      yield* chunks;
    } catch (error) {
      failure = error;
      throw error;
    }
  })();
  try {
    yield* decodeMultiStream(watched, DECODING);
  } catch (error) {
    if (failure !== undefined) throw failure;
    throw new MembershipError('RPC_GARBLED', 'The agent sent data that is not msgpack', { cause: error });
  }
}

function parseHeader(value: unknown): ResponseHeader {
  const parsed = v.safeParse(ResponseHeader, value);
  if (parsed.success) return parsed.output;
  throw new MembershipError('RPC_GARBLED', 'The agent sent a value instead of a response');
}
