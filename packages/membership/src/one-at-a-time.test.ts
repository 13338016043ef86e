import { expect, test } from 'vitest';
import { type Deferred, defer } from './deferred.ts';
import { OneAtATime } from './one-at-a-time.ts';

function create() {
  const runs: Deferred<void>[] = [];
  const task = new OneAtATime(() => {
    const run = defer<void>();
    runs.push(run);
    return run.promise;
  });
  return { runs, task };
}

test('it runs at once, and once more for all requests meanwhile', async () => {
  const { runs, task } = create();
  const first = task.run();
  const later = [task.run(), task.run(), task.run()];
  expect(runs).toHaveLength(1);
  runs[0]?.resolve();
  await first;
  await Promise.resolve();
  expect(runs).toHaveLength(2);
  runs[1]?.resolve();
  await Promise.all(later);
  expect(runs).toHaveLength(2);
});

test('never runs concurrently, even for a request that arrives just as a run finishes', async () => {
  const { runs, task } = create();
  const third = task.run().then(() => task.run());
  const second = task.run();
  runs[0]?.resolve();
  await new Promise(setImmediate);
  expect(runs).toHaveLength(2);
  runs[1]?.resolve();
  await Promise.all([second, third]);
  expect(runs).toHaveLength(2);
});

test('a run that fails rejects only the requests that it served', async () => {
  const { runs, task } = create();
  const first = task.run();
  const second = task.run();
  runs[0]?.reject(new Error('first'));
  await expect(first).rejects.toThrow('first');
  await Promise.resolve();
  runs[1]?.resolve();
  await expect(second).resolves.toBeUndefined();
  const third = task.run();
  expect(runs).toHaveLength(3);
  runs[2]?.resolve();
  await third;
});
