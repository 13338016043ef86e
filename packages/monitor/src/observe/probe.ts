import { connect } from 'node:net';

/** `greets`: the server sends data without a request. `closes`: it closes its side after the client has. */
export type ProbeResult = 'greets' | 'closes' | 'hangs' | 'fails';

/** Connects, sends nothing, and waits for a reaction, because the kernel also accepts connections for a frozen process. */
export function probe(host: string, port: number, timeoutMs: number): Promise<ProbeResult> {
  const socket = connect({ host, port, timeout: timeoutMs });
  return new Promise<ProbeResult>((resolve) => {
    socket
      .on('data', () => resolve('greets'))
      .on('end', () => resolve('closes'))
      .on('timeout', () => resolve('hangs'))
      .on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNRESET' ? 'closes' : 'fails'))
      .end();
  }).finally(() => socket.destroy());
}
