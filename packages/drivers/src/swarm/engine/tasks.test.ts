import { expect, it } from 'vitest';
import type { SwarmState } from './api.ts';
import { PREFIX_LABEL, taskContainers } from './tasks.ts';

const Spec = { ContainerSpec: { Image: 'shop', Labels: { [PREFIX_LABEL]: 'web' } } };

/** @param history the slot and the state of each task, oldest first; its index is its ID */
function listed(Replicas: number, ...history: [number, string][]): string[] {
  const tasks = history.map(([Slot, State], index) => ({
    ID: `${index}`,
    ServiceID: 'web',
    Slot,
    Spec,
    CreatedAt: new Date(index).toISOString(),
    DesiredState: 'running',
    Status: { State },
  }));
  const services = [{ ID: 'web', Spec: { TaskTemplate: Spec, Mode: { Replicated: { Replicas } } } }];
  const state = { tasks, services, hosts: [] } as unknown as SwarmState;
  return taskContainers('shop', state)
    .map(({ id, state }) => `${id} ${state}`)
    .sort();
}

it('lists a service whose tasks are all rejected by the last task of each slot', () => {
  expect(listed(2, [1, 'rejected'], [2, 'rejected'], [1, 'rejected'])).toEqual(['1 exited', '2 exited']);
});

it('omits a rejected task that was replaced, or whose slot was given up', () => {
  expect(listed(1, [1, 'rejected'], [2, 'rejected'], [1, 'running'])).toEqual(['2 running']);
});
