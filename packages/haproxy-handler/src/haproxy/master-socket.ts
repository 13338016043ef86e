import { connect } from 'node:net';
import { BalancerError } from '../errors.ts';

/**
 * Sends one command to HAProxy's master and returns the answer. Each command has its own connection, which the master
 * closes after its answer, so that answers cannot be mixed up.
 *
 * Throws `BalancerError` HAPROXY_UNREACHABLE when there is no whole answer within `limitMs`.
 */
export function askMaster(path: string, command: string, limitMs: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const fail = (cause: Error | string) => {
      socket.destroy();
      reject(new BalancerError('HAPROXY_UNREACHABLE', describeFailure(path, cause), { cause }));
    };
    const socket = connect(path);
    // For the whole answer, as a socket's own timeout starts again with each chunk.
    const timer = setTimeout(() => fail(`no response to "${command}" within ${limitMs} ms`), limitMs);
    socket
      .on('connect', () => socket.end(`${command}\n`))
      .on('data', (chunk) => chunks.push(chunk))
      .on('error', fail)
      // An answer has one line at least, if an empty one.
      .on('end', () =>
        chunks.length > 0
          ? resolve(Buffer.concat(chunks).toString().trim())
          : fail('it closed the connection without a response'),
      )
      .on('close', () => clearTimeout(timer));
  });
}

function describeFailure(path: string, cause: NodeJS.ErrnoException | string): string {
  if (typeof cause === 'string') return `HAProxy is not responding at ${path}: ${cause}`;
  // HAProxy creates the socket at its first start.
  return cause.code === 'ENOENT' ? 'HAProxy has not started yet' : describeFailure(path, cause.message);
}
