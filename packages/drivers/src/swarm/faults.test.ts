/** Faults that a real Swarm cannot be driven to at the right moment. */

import { systemClock } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import { afterEach, expect, it, vi } from 'vitest';
import { Journal } from '../../../deploy/src/execute/step-context.ts';
import type { ImageHost } from '../images/obtain.ts';
import { replaceBalancers } from './balancers.ts';
import type { SwarmContext } from './context.ts';
import type { ServiceSpec } from './engine/objects.ts';
import { PREFIX_LABEL } from './engine/tasks.ts';
import { spreadNodes, unevenServices } from './hosts.ts';
import type { SwarmHost } from './model.ts';
import { pullOnHosts } from './pull-job.ts';
import { removeServices } from './wait.ts';

vi.mock('../../../deploy/src/verify/readiness/wait.ts');
vi.mock('../../../deploy/src/state/node-status.ts', () => ({
  readStatus: async () => ({}),
  balancerView: () => ({ servers: [{ up: true }] }),
}));

const HOSTS = ['one', 'two'].map((name) => ({ id: name, name, state: 'ready', isMember: true }) as SwarmHost);

function web(Replicas: number): ServiceSpec {
  const TaskTemplate = { ContainerSpec: { Image: 'shop', Labels: { [PREFIX_LABEL]: 'web' } } };
  return { Name: 'shop_web', Labels: {}, TaskTemplate, Mode: { Replicated: { Replicas } } };
}

/** A Swarm with two tasks on its first host. It starts further tasks at once, but never stops one. */
function stuckSwarm() {
  const service = { ID: 'web', Spec: web(2) };
  const task = (ID: string, NodeID: string) => ({
    ID,
    NodeID,
    ServiceID: service.ID,
    Spec: service.Spec.TaskTemplate,
    DesiredState: 'running',
    Status: { State: 'running' },
  });
  const tasks = [task('a', 'one'), task('b', 'one')];
  const api = {
    cluster: 'shop',
    createService: vi.fn(),
    removeService: vi.fn(),
    updateService: async (spec: ServiceSpec) => {
      service.Spec = spec;
      if (tasks.length < (spec.Mode.Replicated?.Replicas ?? 0)) tasks.push(task('c', 'two'));
    },
  };
  const controller = new AbortController();
  const context = {
    name: 'shop',
    engine: { api, state: async () => structuredClone({ hosts: HOSTS, services: [service], tasks }) },
    read: async () => ({ containers: [] }),
    progress: recordedProgress(),
    signal: controller.signal,
    clock: systemClock,
    journal: new Journal(),
  } as unknown as SwarmContext & ImageHost;
  const onWait = (action: () => void) => vi.spyOn(context.progress, 'waiting').mockImplementation(action);
  return { context, api, service, controller, onWait };
}

function skipAnHour(): void {
  const later = performance.now() + 3_600_000;
  vi.spyOn(performance, 'now').mockReturnValue(later);
}

afterEach(() => vi.restoreAllMocks());

it('names the host whose pull stalls, and removes the job', async () => {
  const { context, api, onWait } = stuckSwarm();
  onWait(skipAnHour);
  await expect(pullOnHosts('shop', HOSTS.slice(1), context.engine, context)).rejects.toThrow(
    'the host two cannot get the image "shop": the pull did not finish within 15 minutes',
  );
  expect(api.removeService.mock.calls).toEqual([['shop_ha_pull'], ['shop_ha_pull']]);
});

it('names the tasks of a removed service that do not stop', async () => {
  const { context, onWait } = stuckSwarm();
  onWait(skipAnHour);
  await expect(removeServices(['shop_web'], context)).rejects.toThrow(
    'Swarm did not stop web-a on one, web-b on one',
  );
});

it.each([
  ['an empty host', {}, {}, 1],
  ['a new host', {}, { isMember: false }, 1],
  ['nodes on a drained host', { isDrained: true }, {}, 1],
  ['an empty host that is drained', {}, { isDrained: true }, 0],
  ['a host that is down', {}, { state: 'down' }, 0],
])('predicts whether nodes move with %s', async (_, one, two, count) => {
  const state = await stuckSwarm().context.engine.state();
  const hosts = [one, two].map((each, index) => ({ ...HOSTS[index], ...each }) as SwarmHost);
  expect(unevenServices({ ...state, hosts })).toHaveLength(count);
});

it('leaves no extra replica if it is interrupted while it evens out the nodes', async () => {
  const { context, service, controller, onWait } = stuckSwarm();
  onWait(() => controller.abort());
  await expect(spreadNodes(context)).rejects.toThrow('aborted');
  expect(service.Spec.Mode).toEqual({ Replicated: { Replicas: 2 } });
});

it('keeps a serving balancer if its successor cannot be told to wait', async () => {
  const { context, service } = stuckSwarm();
  const balancer = { node: 'ha-a', host: 'two', role: 'balancer', state: 'running' };
  Object.assign(context, { read: async () => ({ containers: [balancer] }) });
  Object.assign(context.engine, { exec: async () => undefined });
  await expect(replaceBalancers(web(3), await context.engine.state(), context)).rejects.toThrow(
    'cannot prepare the replacement of ha-a on two: it is not responding',
  );
  expect(service.Spec).toEqual(web(2));
});
