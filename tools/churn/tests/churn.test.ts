import { Cluster } from '@rollcall/testkit';
import { expect, it } from 'vitest';
import { report } from '../src/account/report.ts';
import { Load } from '../src/load/load.ts';
import { run } from '../src/run.ts';

it('loses nothing while nodes come and go, processes crash and the template changes', async () => {
  const { summary } = await run({
    durationMs: 40_000,
    // This rate keeps all kinds of requests in flight without overloading two cores that also run other
    // tests.
    rate: 40,
    seed: 1,
    balancers: 2,
    drainSeconds: 60,
    totals: {
      join: 3,
      stop: 3,
      kill: 1,
      'crash app': 1,
      'crash node handler': 1,
      'crash node serf': 1,
      'crash balancer handler': 1,
      'crash balancer serf': 1,
      'crash haproxy': 1,
      reload: 1,
    },
  });

  console.log(report(summary));
  expect(summary.broken).toEqual([]);
  expect(summary.failures).toEqual([]);
  // Only the template change causes a reload, and even that does not if HAProxy restarts at the same time.
  expect(summary.reloads.count).toBeLessThanOrEqual(summary.reloads.expected);
});

it('gives the error of a sender that died in its container', async () => {
  const cluster = await Cluster.open('load');
  try {
    const load = await Load.startInside(cluster, { urls: ['http://127.0.0.1'], rate: 1, seed: 1, mix: {} });
    await expect(load.stop()).rejects.toThrow(/exited with 1: .*the request mix is empty/s);
  } finally {
    await cluster.close();
  }
});
