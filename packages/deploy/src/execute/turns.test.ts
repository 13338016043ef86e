import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { CliError } from '../model/errors.ts';
import type { RunningTurn } from '../state/context.ts';
import { takeTurns } from './turns.ts';

/** A stuck dependency, a dependent that has passed it, and one that needs it to be ready. */
function stuck() {
  const clock = { time: 0, now: () => clock.time, sleep: async () => undefined };
  const begun: { turn: RunningTurn; succeed(): void; fail(error: Error): void }[] = [];
  const turns = [
    { after: [], afterStart: [], alongside: [] },
    { after: [], afterStart: [0], alongside: [] },
    { after: [0], afterStart: [0], alongside: [] },
  ];
  const result = takeTurns(
    turns,
    clock,
    (_, turn) => new Promise((succeed, fail) => begun.push({ turn, succeed, fail })),
  );
  for (const time of [0, 9_999, 10_000]) {
    expect(begun).toHaveLength(1);
    clock.time = time;
    begun[0]?.turn.report(true);
  }
  return { clock, begun, result };
}

it("excuses a dependent's exits until shortly after its dependency is ready", async () => {
  const { clock, begun } = stuck();
  begun[0]?.succeed();
  await setImmediate();
  expect(begun.map(({ turn }) => turn.isEarly())).toEqual([false, true]);
  clock.time += 5_000;
  expect(begun[1]?.turn.isEarly()).toBe(false);
});

it('begins nothing after a failure, and reports all failures', async () => {
  const { begun, result } = stuck();
  begun[0]?.fail(new CliError('NOT_READY', 'api1 is late'));
  begun[1]?.fail(new CliError('NODE_DOWN', 's1 exited'));
  await expect(result).rejects.toMatchObject({ code: 'NOT_READY', adviceText: ['Also, s1 exited.'] });
  expect(begun).toHaveLength(2);
});
