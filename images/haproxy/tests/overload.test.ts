/** This test occupies every core, so it cannot run alongside others. */
import { availableParallelism, loadavg } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { AMPLE_TIME, Cluster } from '@rollcall/testkit';
import { expect, it, onTestFinished } from 'vitest';
import { postWhile, startWatchedNodes } from './backend/watched-nodes.ts';

/** Each container has the CPU share of a node, however many processes it runs. */
const BUSY_CONTAINERS = 16;
const OVERLOAD_MS = 40_000;

it('a machine that is suddenly overloaded loses no node and no request', async () => {
  const cluster = await Cluster.open('overload', AMPLE_TIME);
  onTestFinished(() => cluster.close());
  const [ha] = await startWatchedNodes(cluster);
  const loop = `timeout ${OVERLOAD_MS / 1_000} sh -c "while :; do :; done" & `;
  const script = `trap '${loop.repeat(availableParallelism())}' USR1; while :; do sleep 600 & wait; done`;
  const busy = await Promise.all(
    Array.from({ length: BUSY_CONTAINERS }, () =>
      cluster.stage.run({ image: 'rollcall/os', cmd: ['sh', '-c', script] }),
    ),
  );

  const results = await postWhile(ha, async () => {
    await Promise.all(
      busy.map(({ id }) => cluster.stage.docker.getContainer(id).kill({ signal: 'SIGUSR1' })),
    );
    await pause(OVERLOAD_MS);
  });

  const [load = 0] = loadavg();
  console.log(`${results.length} POSTs, up to a load average of ${load}`);
  expect(load / availableParallelism()).toBeGreaterThan(4);
  expect(new Set(results)).toEqual(new Set(['s1', 's2']));
  const history = JSON.parse((await ha.container.readFile('/run/rollcall/stories.json')) ?? '');
  // `joined` is absent for a node that the balancer finds at its start.
  for (const node of ['s1', 's2'])
    expect(history[node].map(({ what }: { what: string }) => what).join()).toMatch(
      /^(joined,)?ready,applied,first-request$/,
    );
});
