/** Forwards a port of this machine to a cluster's dashboard. */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { CliError, type Driver, msg, suggest } from '@rollcall/deploy';
import { type Chunks, type ExecConnection, framesOf } from '@rollcall/docker';

/** An exec travels over the engine's connection, so it also works where sshd forbids port forwarding. */
const RELAY = ['/opt/rollcall/bin/busybox', 'nc', '127.0.0.1', '1936'];

interface TunnelOptions {
  /** 0 for any free port. */
  readonly port: number;
  /** Closes the tunnel and its connections. */
  readonly signal: AbortSignal;
  /** Called for a connection that finds no balancer. The next one tries again. */
  onError(error: Error): void;
}

/**
 * @returns the port on 127.0.0.1
 * @throws CliError `NODE_DOWN`, `PORT_TAKEN`
 */
export async function openDashboardTunnel(
  driver: Driver,
  { port, signal, onError }: TunnelOptions,
): Promise<number> {
  (await connectToDashboard(driver)).destroy();
  const server = createServer((client) => {
    client.on('error', () => client.destroy());
    relay(client, driver, signal)
      .catch(onError)
      .finally(() => client.destroy());
  });
  try {
    await once(server.listen({ host: '127.0.0.1', port, signal }), 'listening');
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    throw new CliError('PORT_TAKEN', `port ${port} of this machine is not available (${code})`, {
      advice: 'Choose another one with --port, or omit that option.',
      cause,
    });
  }
  return (server.address() as AddressInfo).port;
}

async function relay(client: Socket, driver: Driver, signal: AbortSignal): Promise<void> {
  const connection = await connectToDashboard(driver);
  client.once('close', () => connection.destroy()).pipe(connection);
  // Browsers and balancers both close connections at any time.
  if (!client.destroyed) await pipeline(stdoutOf(connection), client, { signal }).catch(() => undefined);
  connection.destroy();
}

/** Each connection looks for a balancer, so the tunnel outlives a replacement. */
async function connectToDashboard(driver: Driver): Promise<ExecConnection> {
  const [{ name, engine, containers }, primary] = await Promise.all([driver.read(), driver.hosts?.primary()]);
  for (const { id, role, state, host } of containers) {
    const isUsable = role === 'balancer' && state === 'running' && host === primary;
    const connection = isUsable && (await engine.openExec(id, RELAY));
    if (connection) return connection.on('error', () => connection.destroy());
  }
  throw new CliError('NODE_DOWN', `the cluster "${name}" has no running balancer at ${engine.host}`, {
    advice: msg`Check it with ${suggest('ps')}.`,
  });
}

async function* stdoutOf(chunks: Chunks): AsyncGenerator<Buffer> {
  for await (const { stream, bytes } of framesOf(chunks)) if (stream === 'stdout') yield bytes;
}
