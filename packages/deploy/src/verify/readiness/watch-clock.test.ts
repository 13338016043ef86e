import { expect, it } from 'vitest';
import { WatchClock } from './watch-clock.ts';

it.each<[Record<string, number>, number]>([
  [{ s1: 1, s2: 2 }, 2],
  [{ s1: 4, worker: 2 }, 4],
  [{ s1: 1, worker: 2 }, 1],
  [{ s1: 1, worker: 8 }, 6],
  [{ worker: 2 }, 2],
])('the watch of nodes that are ready after %j s starts after %i s', (readyAt, start) => {
  let second = 0;
  const clock = new WatchClock(() => second * 1000);
  const nodes = Object.entries(readyAt).map(([node, at]) => ({ node, at }));
  const names = Object.keys(readyAt);
  const workers = names.filter((node) => node === 'worker');
  const missing = () => nodes.filter(({ at }) => at > second);
  for (; second < 10; second++) clock.ms(names, workers, missing());
  expect(clock.ms(names, workers, [])).toBe((10 - start) * 1000);
});
