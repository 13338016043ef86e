/** This test measures time, so it needs an idle machine. */
import { setTimeout as pause } from 'node:timers/promises';
import { AMPLE_TIME, Cluster, untilCalm } from '@rollcall/testkit';
import { expect, it, onTestFinished } from 'vitest';
import { block, sendTo, serviceWith, startBlocking, untilShown, untilWatched } from './blocking/nodes.ts';
import { untilRouted } from './scripted/services.ts';

it('a blocked app with an HTTP check leaves the rotation within 3 s', async () => {
  await untilCalm();
  const cluster = await Cluster.open('blocked-time', AMPLE_TIME);
  onTestFinished(() => cluster.close());
  const start = (name: string) => startBlocking(cluster, name, serviceWith('shop', '/'));
  const [ha, s1] = await Promise.all([cluster.balancer(), start('s1'), start('s2')]);
  await untilRouted(ha, ['s1', 's2']);

  // The pauses vary how long after a check the app blocks.
  for (const pauseMs of [2_000, 2_200, 2_400, 2_600, 2_800]) {
    await untilWatched(ha, 2);
    await pause(pauseMs);
    const startedAt = performance.now();
    const elapsed = () => Math.round(performance.now() - startedAt);
    const unblock = await block(ha, s1, 'shop');
    const [outMs, retriedMs] = await Promise.all([
      untilShown(ha, 's1', 'MAINT').then(elapsed),
      sendTo(ha, 's1', 'shop.test/').then(elapsed),
    ]);
    console.log(`out of rotation after ${outMs} ms; a waiting GET completed after ${retriedMs} ms`);
    expect.soft(outMs).toBeLessThan(3_000);
    await unblock();
  }
});
