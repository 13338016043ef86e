import { describe, expect, it } from 'vitest';
import type { SwarmSpec, Task } from './engine/objects.ts';
import { SPARE_TASKS, withOwnLimit, withSpareTasks } from './task-history.ts';

const swarm = (TaskHistoryRetentionLimit: number): SwarmSpec => ({
  Labels: { team: 'shop' },
  Orchestration: { TaskHistoryRetentionLimit },
});
const limitOf = ({ Orchestration }: SwarmSpec) => Orchestration?.TaskHistoryRetentionLimit;

function history(
  length: number,
  place: Partial<Task>,
  Labels: object = { 'rollcall.cluster': 'shop' },
): Task[] {
  return Array.from(
    { length },
    () => ({ ServiceID: 'web', Spec: { ContainerSpec: { Labels } }, ...place }) as Task,
  );
}

describe('the raised limit', () => {
  it("leaves room above the longest history of Rollcall's slots", () => {
    const tasks = [
      ...history(3, { Slot: 1 }),
      ...history(4, { Slot: 2 }),
      ...history(7, { ServiceID: 'ha', NodeID: 'one' }),
      ...history(2, { ServiceID: 'ha', NodeID: 'two' }),
      ...history(40, { ServiceID: 'foreign', Slot: 1 }, {}),
      ...history(9, { ServiceID: '', Spec: {} as Task['Spec'] }),
    ];
    expect(limitOf(withSpareTasks(swarm(5), tasks))).toBe(7 + SPARE_TASKS);
  });

  it.each([0, 1, 5])('returns to %i, however often it was raised', (own) => {
    const once = withSpareTasks(swarm(own), history(5, { Slot: 1 }));
    const twice = withSpareTasks(once, history(9, { Slot: 1 }));
    expect(limitOf(twice)).toBe(9 + SPARE_TASKS);
    expect(withOwnLimit(twice)).toEqual(swarm(own));
  });

  it('returns to a value that the administrator has set since', () => {
    const changed = { ...withSpareTasks(swarm(5), []), Orchestration: { TaskHistoryRetentionLimit: 2 } };
    expect(withOwnLimit(withSpareTasks(changed, []))).toEqual(swarm(2));
  });

  it.each([-1, 500])('is not needed with a limit of %i', (own) => {
    expect(withSpareTasks(swarm(own), history(5, { Slot: 1 }))).toEqual(swarm(own));
  });
});
