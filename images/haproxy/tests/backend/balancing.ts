import { isDeepStrictEqual } from 'node:util';
import type { BalancerStatus } from '@rollcall/haproxy-handler';
import { type Balancer, until } from '@rollcall/testkit';

export async function balancerStatus(ha: Balancer): Promise<BalancerStatus> {
  const status = await ha.status();
  if (!status?.roleStatus) throw new Error('the balancer has no status yet');
  return status.roleStatus as BalancerStatus;
}

/** Waits until HAProxy and the balancer's status both have exactly these servers, written as `s1 UP`. */
export async function untilServing(ha: Balancer, ...expected: readonly string[]): Promise<void> {
  await until(
    `${expected.join(', ') || 'no server'} at the balancer`,
    async () => {
      const servers = (await ha.stats()).map(({ server, status }) => `${server} ${status}`).sort();
      const reported = (await balancerStatus(ha)).servers.map(({ node, state, up }) =>
        state === 'maint' ? `${node} MAINT` : `${node} ${up ? 'UP' : 'DOWN'}`,
      );
      return { servers, reported };
    },
    { accept: ({ servers, reported }) => isDeepStrictEqual([servers, reported], [expected, expected]) },
  );
}

/** The process ID of the worker that accepts new connections. After a reload, that serves before its master answers again. */
export async function workerOf(ha: Balancer): Promise<string> {
  return await until(
    "HAProxy's master to answer",
    async () => /^Pid: (\d+)$/m.exec(await ha.runtime('show info'))?.[1],
  );
}

/** Appends a comment by which a test recognizes the template. */
export function marked(template: string, mark: string): string {
  return `${template}\n# ${mark}\n`;
}
