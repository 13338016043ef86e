import { readFileSync } from 'node:fs';
import { type Balancer, type Cluster, type ClusterNode, until } from '@rollcall/testkit';
import { balancerStatus } from '../backend/balancing.ts';
import { send } from '../scripted/services.ts';

const app = readFileSync(new URL('app.js', import.meta.url), 'utf8');

/** The variables of a service with the route SERVICE.test. */
export const serviceWith = (service: string, check: string) => ({
  ROLLCALL_SERVICE: service,
  ROLLCALL_ROUTE: `${service}.test`,
  ROLLCALL_CHECK: check,
});

export function startBlocking(
  cluster: Cluster,
  name: string,
  env: Record<string, string>,
): Promise<ClusterNode> {
  return cluster.web(name, {
    files: { '/app/server.mjs': app },
    env: { ROLLCALL_COMMAND: 'node /app/server.mjs', ...env },
  });
}

export async function untilWatched(ha: Balancer, count: number): Promise<void> {
  await until(`${count} watched nodes in rotation`, () => balancerStatus(ha), {
    accept: ({ heartbeats, servers }) =>
      heartbeats?.length === count &&
      servers.every(({ state, up, problem }) => state === 'ready' && up && !problem),
  });
}

/** Waits for a server's status on HAProxy's statistics page. */
export async function untilShown(ha: Balancer, node: string, wanted: string): Promise<void> {
  await until(`${node} to be ${wanted}`, () => ha.stats(), {
    accept: (stats) => stats.some(({ server, status }) => server === node && status === wanted),
  });
}

/** Sends a request with a node's sticky cookie. @returns the node that responded */
export async function sendTo(ha: Balancer, node: string, target: string, method = 'GET'): Promise<string> {
  const cookie = `ROLLCALL_${target.split('.')[0]}=${node}`;
  return (await send(ha, target, { method, headers: { cookie } })).text;
}

/** Blocks a node's app with a GET. @returns a function that unblocks it, and resolves with the node that responded to the GET */
export async function block(ha: Balancer, { name, container }: ClusterNode, service: string) {
  const isBlocked = async () => (await container.readFile('/tmp/blocked')) !== undefined;
  await until(
    `${name} to respond`,
    async () => !(await isBlocked()) && (await sendTo(ha, name, `${service}.test/`)) === name,
  );
  const cause = sendTo(ha, name, `${service}.test/block`);
  await until(`${name} to block`, isBlocked);
  return async () => {
    await container.exec(['rm', '/tmp/blocked']);
    return await cause;
  };
}
