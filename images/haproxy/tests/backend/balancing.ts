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

/** Waits until haproxy.cfg has this server in rotation, which is written some time after HAProxy has it. */
export async function configServing(ha: Balancer, server: string): Promise<string> {
  const line = new RegExp(`^ *server ${server} .* cookie ${server}$`, 'm');
  return await until(`${server} in rotation in haproxy.cfg`, () => ha.config(), {
    accept: (config) => line.test(config),
  });
}

const ROTATION_ATTEMPTS = 3;
/** How long the status may take to show a stall that has already affected a request. */
const STATUS_DELAY_MS = 20_000;

/** When the balancer last took a node out of rotation for missing heartbeats. */
function lastStall({ stories }: BalancerStatus): string | undefined {
  const stalls = Object.values(stories)
    .flat()
    .filter(({ what, cause }) => what === 'unreachable' && cause.includes('heartbeats'));
  return stalls
    .map(({ at }) => at)
    .sort()
    .at(-1);
}

/**
 * Runs assertions that need every node in rotation. A busy machine can stall a node, which the balancer then rightly takes
 * out. The assertions are repeated only if the balancer has recorded such a stall meanwhile.
 */
export async function inSteadyRotation(
  ha: Balancer,
  assert: (attempt: number) => Promise<void>,
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const before = await until('no stalled node', () => balancerStatus(ha), {
      accept: ({ servers }) => servers.every(({ problem }) => problem === undefined),
    });
    try {
      return await assert(attempt);
    } catch (error) {
      const hasStalled = async () => lastStall(await balancerStatus(ha)) !== lastStall(before);
      if (attempt === ROTATION_ATTEMPTS) throw error;
      await until('a stall', hasStalled, { limitMs: STATUS_DELAY_MS }).catch(() => Promise.reject(error));
    }
  }
}

/** The PID of the current worker. After a reload, it serves requests before the master responds again. */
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
