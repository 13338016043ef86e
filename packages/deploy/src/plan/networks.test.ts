import { expect, it } from 'vitest';
import type { NetworkDefinition } from '../model/network-settings.ts';
import { engineContainer, foundContainer } from '../model/test-containers.ts';
import type { Workload } from '../state/workload.ts';
import type { Observed } from './observed.ts';
import { planFor } from './test-plans.ts';

function workload(service: string, network: string, definition: NetworkDefinition = {}): Workload {
  const spec = { image: 'app', env: {}, service, extras: { networks: [{ network, definition }] } };
  return { service, role: 'backend', count: 1, spec, imageId: 'sha256:1', dependsOn: [] };
}

function lines(workloads: Workload[], observed: Partial<Observed> = {}): string[] {
  const { changes } = planFor([], { whole: 'deploy', workloads }, observed);
  return changes.flatMap((each) => (each.kind === 'other' ? `${each.action} ${each.subject}` : []));
}

const existing = (labels: Record<string, string>) =>
  ['rollcall', 'back'].map((name) => ({ id: name, name, labels: name === 'back' ? labels : {} }));
const own = existing({ 'rollcall.cluster': 'rollcall', 'rollcall.network': '{}' });
const web = workload('web', 'back');
const internal = workload('web', 'back', { isInternal: true });
const stranger = engineContainer('backup', { networks: ['back'], state: 'exited' });

it('the plan shows new volumes and networks, and what nodes share', () => {
  expect(lines([internal, workload('shop', 'front')], { networks: [], missingVolumes: ['data'] })).toEqual([
    'create the volume data',
    'create the network rollcall',
    'create the internal network back',
    'create the network front',
    "share the balancers' network with web, shop, whose nodes can then reach each other",
    "share the balancers' network with web, whose nodes can then reach the internet",
  ]);
});

it('a network that others use is joined if it fits, and is never replaced', () => {
  const observed = { networks: existing({ 'com.docker.compose.project': 'rollcall' }), all: [stranger] };
  expect(lines([web], observed)).toEqual([]);
  expect(() => lines([internal], observed)).toThrow('is in use by backup');
  expect(() => lines([internal], { networks: existing({}) })).toThrow('does not belong to this app');
});

it('a container that an interrupted deploy has disconnected is connected again', () => {
  expect(lines([web], { networks: own, containers: [foundContainer('s1', { spec: web.spec })] })).toEqual([
    'connect s1 to back',
  ]);
});

it('a network is removed when nothing needs it', () => {
  expect(lines([], { networks: own })).toEqual(['remove the network back']);
  expect(lines([], { networks: own, all: [stranger] })).toEqual([]);
  expect(lines([], { networks: own, containers: [foundContainer('s1', { spec: web.spec })] })).toEqual([]);
});

it('a service does not join a network in which Compose still runs it', () => {
  const labels = {
    'com.docker.compose.project': 'rollcall',
    'com.docker.compose.service': 'web',
    'com.docker.compose.oneoff': 'False',
    'com.docker.compose.config-hash': '1',
  };
  const all = [engineContainer('web-1', { networks: ['back'], labels })];
  expect(() => lines([web], { networks: own, all })).toThrow('has the name web in the network back');
});
