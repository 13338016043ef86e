/**
 * The control port lets the CLI run commands in a node on another host, because Swarm has no exec for remote tasks
 * (https://github.com/moby/moby/issues/27552). Nodes have only a public key, so no node can control another.
 *
 * The node sends a challenge, and the client responds with a `ControlRequest`, each as one line. The rest of the client's
 * data is the command's stdin. The node sends a `ControlEvent` per line, and kills the command if the connection closes.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import * as v from 'valibot';
import { randomBytes } from './random-bytes.ts';

export const CONTROL_PORT = 7949;

const REQUEST_BYTES_MAX = 128 * 1024;
const REQUEST_TIMEOUT_MS = 10_000;
const CONNECTIONS_MAX = 64;
const KEEP_ALIVE_MS = 10_000;
/** The exit code of a shell for a program that it cannot find. */
const NOT_FOUND = 127;

const requestLine = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ command: v.tupleWithRest([v.string()], v.string()), signature: v.string() }),
);

export interface ControlRequest {
  readonly command: readonly string[];
  /** The Ed25519 signature of the `controlMessage`, in base64. */
  readonly signature: string;
}

/** The first event is `started`, and the last is `exitCode`. A rejected request gets none. */
export type ControlEvent =
  | { readonly started: true }
  | { readonly stream: 'stdout' | 'stderr'; readonly text: string }
  | { readonly exitCode: number };

/** A signature is valid for one command, on one connection to one node. */
export function controlMessage(challenge: string, node: string, command: readonly string[]): Buffer {
  return Buffer.from(JSON.stringify(['rollcall-control', challenge, node, command]));
}

/**
 * @param key an Ed25519 public key in base64url
 * @throws Error if the port is taken
 */
export async function listenForControl(node: string, key: string, port = CONTROL_PORT): Promise<Server> {
  const server = createServer({ keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS }, (socket) =>
    authenticate(socket, node, key),
  );
  server.maxConnections = CONNECTIONS_MAX;
  await once(server.unref().listen(port), 'listening');
  return server;
}

function authenticate(socket: Socket, node: string, key: string): void {
  const challenge = randomBytes(16).toString('hex');
  const timeout = setTimeout(() => socket.destroy(), REQUEST_TIMEOUT_MS).unref();
  const chunks: Buffer[] = [];
  const receive = (chunk: Buffer) => {
    const end = chunk.indexOf('\n');
    chunks.push(end < 0 ? chunk : chunk.subarray(0, end));
    if (socket.bytesRead > REQUEST_BYTES_MAX) return void socket.destroy();
    if (end < 0) return;
    clearTimeout(timeout);
    socket.off('data', receive).pause();
    const { success, output } = v.safeParse(requestLine, Buffer.concat(chunks).toString());
    if (!success || !isSigned(controlMessage(challenge, node, output.command), output.signature, key))
      return void socket.destroy();
    socket.unshift(chunk.subarray(end + 1));
    run(output.command, socket);
  };
  socket.setNoDelay().on('error', ignore).on('data', receive).write(`${challenge}\n`);
}

function isSigned(message: Buffer, signature: string, key: string): boolean {
  // This module takes a megabyte of memory, so it is loaded on first use.
  const { verify } = process.getBuiltinModule('node:crypto');
  const publicKey = { format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x: key } } as const;
  return verify(null, message, publicKey, Buffer.from(signature, 'base64'));
}

function run([program, ...args]: readonly [string, ...string[]], socket: Socket): void {
  const send = (event: ControlEvent) => socket.write(`${JSON.stringify(event)}\n`);
  send({ started: true });
  const child = spawn(program, args);
  socket.on('close', () => child.kill()).pipe(child.stdin.on('error', ignore));
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream].setEncoding('utf8').on('data', (text: string) => send({ stream, text }));
  child.on('error', ({ message }) => send({ stream: 'stderr', text: `${message}\n` }));
  child.on('close', (code) => {
    // Node reports a failed start as a negative error number, and a signal as null.
    send({ exitCode: code !== null && code < 0 ? NOT_FOUND : (code ?? 1) });
    socket.end();
  });
}

/** A broken connection also emits `close`, which kills the command. A broken stdin pipe is harmless. */
function ignore(): void {}
