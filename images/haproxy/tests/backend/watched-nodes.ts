import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { type Balancer, type Cluster, until } from '@rollcall/testkit';
import { Backend } from './backend.ts';
import { balancerStatus, untilServing } from './balancing.ts';

/** Starts a balancer with HTTPS, and two nodes whose heartbeats it receives. */
export async function startWatchedNodes(cluster: Cluster): Promise<[Balancer, Backend, Backend]> {
  const env = {
    ROLLCALL_HTTPS: 'on',
    ROLLCALL_HTTPS_HOSTS: 'localhost',
    ROLLCALL_WAIT_SECONDS: '120',
    ROLLCALL_FAILED_GRACE_SECONDS: '3600',
  };
  const [ha, s1, s2] = await Promise.all([
    cluster.balancer('ha', { ports: [80, 443, 1936], env }),
    Backend.start(cluster, 's1'),
    Backend.start(cluster, 's2'),
  ]);
  await untilServing(ha, 's1 UP', 's2 UP');
  await until('both heartbeats', async () => (await balancerStatus(ha)).heartbeats?.length === 2);
  await until('HTTPS', async () => (await send(ha, {})).node !== 'failed');
  // A resumed process runs its timers first, and would close connections on which requests have arrived.
  await Promise.all([s1, s2].map((node) => node.keepIdle(600_000)));
  return [ha, s1, s2];
}

export interface Outgoing {
  readonly method?: string;
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export const POST = { method: 'POST', body: 'order' } as const;

/**
 * Sends a request over HTTPS. As on a real network, its body arrives after its headers.
 *
 * @returns the node that responded, or `failed`
 */
export function send(
  ha: Balancer,
  { body, ...options }: Outgoing,
): Promise<{ node: string; bytes?: number }> {
  const to = { host: '127.0.0.1', port: ha.container.port(443), servername: 'localhost' };
  return new Promise((resolve) => {
    const outgoing = request({ ...to, ...options, rejectUnauthorized: false }, async (response) => {
      const json = await text(response).catch(() => undefined);
      resolve(json && response.statusCode === 200 ? JSON.parse(json) : { node: 'failed' });
    }).on('error', () => resolve({ node: 'failed' }));
    if (body === undefined) outgoing.end();
    else
      outgoing
        .setHeader('content-length', body.length)
        .write('', () => setTimeout(() => outgoing.end(body), 50));
  });
}

/** Sends POSTs during an action, up to 20 at a time. @returns for each, the node that responded, or `failed` */
export async function postWhile(ha: Balancer, action: () => Promise<void>): Promise<string[]> {
  const results: string[] = [];
  let isOver = false;
  const clients = Array.from({ length: 20 }, async () => {
    while (!isOver) {
      results.push((await send(ha, POST)).node);
      await pause(400);
    }
  });
  await action().finally(() => {
    isOver = true;
  });
  await Promise.all(clients);
  return results;
}
