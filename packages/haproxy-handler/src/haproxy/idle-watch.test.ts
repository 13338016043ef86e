import { expect, it } from 'vitest';
import { current } from '../examples.ts';
import { IdleWatch } from './idle-watch.ts';
import { InMemoryHaproxy } from './in-memory-haproxy.ts';

const never = new AbortController().signal;

it('waits until nothing is in flight', async () => {
  const haproxy = new InMemoryHaproxy();
  haproxy.servers.set('web/s1', current('s1', { inFlight: 2 }));
  let readings = 0;
  const watch = new IdleWatch(() => {
    readings += 1;
    if (readings === 3) haproxy.change('s1', { inFlight: 0 });
    return haproxy.read();
  });
  expect(await watch.untilIdle('s1', never)).toBe(0);
  expect(readings).toBe(3);
});

it('reads HAProxy once for all waiting calls', async () => {
  const haproxy = new InMemoryHaproxy();
  let readings = 0;
  const watch = new IdleWatch(() => {
    readings += 1;
    return haproxy.read();
  });
  await Promise.all([watch.untilIdle('s1', never), watch.untilIdle('s2', never)]);
  expect(readings).toBe(1);
});

it('returns the requests in flight when the time is over', async () => {
  const haproxy = new InMemoryHaproxy();
  haproxy.servers.set('web/s1', current('s1', { inFlight: 2 }));
  const over = new AbortController();
  const watch = new IdleWatch(async () => {
    over.abort();
    return await haproxy.read();
  });
  expect(await watch.untilIdle('s1', over.signal)).toBe(2);
});

it('does not count HAProxy as idle while it does not respond', async () => {
  const haproxy = new InMemoryHaproxy();
  haproxy.isDown = true;
  const over = new AbortController();
  const watch = new IdleWatch(async () => {
    over.abort();
    return await haproxy.read();
  });
  expect(await watch.untilIdle('s1', over.signal)).toBeGreaterThan(0);
});
