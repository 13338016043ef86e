import { expect, it, vi } from 'vitest';
import { untilConverged } from './wait.ts';

it('does not wait for a starting task that Swarm may be about to scale away', async () => {
  const TaskTemplate = { ContainerSpec: {} };
  const spec = { Name: 'web', Mode: { Replicated: { Replicas: 1 } }, TaskTemplate };
  const stateWith = (...states: string[]) => ({
    hosts: [],
    services: [{ ID: 'web', Spec: spec }],
    tasks: states.map((State) => ({
      ID: State,
      ServiceID: 'web',
      Spec: TaskTemplate,
      DesiredState: 'running',
      Status: { State },
    })),
  });
  const before = stateWith('running', 'starting');
  const context = {
    engine: { state: vi.fn().mockResolvedValueOnce(before).mockResolvedValue(stateWith('running')) },
    progress: { waiting() {}, end() {} },
    clock: { now: () => 0, sleep: async () => {} },
  };
  const checked: string[] = [];
  await untilConverged(
    [spec as never],
    before as never,
    context as never,
    async (tasks) => void checked.push(...tasks.map(({ ID }) => ID)),
  );
  expect(checked).toEqual(['running']);
});
