import { connect } from 'node:net';
import { BalancerError } from '../errors.ts';

/**
 * Sends one command to HAProxy's master and returns the response. Each command has its own connection, which
 * the master closes afterwards, so responses cannot be mixed up.
 *
 * Throws `BalancerError` HAPROXY_UNREACHABLE if no complete response arrives within `timeoutMs`.
 */
export function askMaster(path: string, command: string, timeoutMs: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const fail = (cause: Error | string) => {
      socket.destroy();
      reject(new BalancerError('HAPROXY_UNREACHABLE', describeFailure(path, cause), { cause }));
    };
    const socket = connect(path);
    // This timer covers the whole response. A socket timeout would restart with each chunk.
    const timer = setTimeout(() => fail(`no response to "${command}" within ${timeoutMs} ms`), timeoutMs);
    socket
      .on('connect', () => socket.end(`${command}\n`))
      .on('data', (chunk) => chunks.push(chunk))
      .on('error', fail)
      // Even an empty response contains a newline.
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
