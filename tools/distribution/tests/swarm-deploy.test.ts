/** A small app on a Swarm of two hosts. The other swarm-* files cover the other commands, and faults. */
import { isHarmed } from '@rollcall/churn';
import { Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeNamed } from './named.ts';
import { expectAllServing, requestsDuring, SwarmApp, WEB_ONLY } from './swarm-app.ts';
import { formSwarm, type Machine, SwarmMachines } from './swarm-machines.ts';
import type { SwarmOverview } from './swarm-overview.ts';

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let machines: SwarmMachines;
let manager: Machine;
let worker: Machine;
let app: SwarmApp;
let first: SwarmOverview;

beforeAll(async () => {
  stage = await Stage.open('swarm-deploy');
  machines = await SwarmMachines.start(stage, ['one', 'two']);
  [manager, worker] = machines.all as [Machine, Machine];
  [app] = await Promise.all([SwarmApp.open(stage, machines, WEB_ONLY), formSwarm(manager, worker)]);
  await app.configure({});
});

afterAll(async () => {
  if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

test('one command deploys the app to every host', async () => {
  expect(await app.succeed('deploy --watch 0')).toMatch(/add the host two.*runs release 1/s);
  first = await app.ps();
  for (const service of [null, 'web']) expect(first.hostsOf(service)).toEqual(['one', 'two']);
  await expectAllServing(machines.all, first);
}, 1_500_000);

test('a node on another host calls a service by name', async () => {
  const call = '/opt/rollcall/bin/busybox wget -qO- http://web:3000/health';
  expect(await app.succeed(`exec ${first.nodeOn(worker, 'web')} -- ${call}`)).toContain('{"healthy":true}');
});

test('a new image loses no request', async () => {
  await app.set({ VERSION: '2' });
  const requests = await requestsDuring(machines.all, () => app.succeed('deploy --watch 0'));
  expect(requests.filter(isHarmed)).toEqual([]);
  const second = await app.ps();
  expect(second.nodes('web').map(({ container }) => container?.release)).toEqual([2, 2]);
  await expectAllServing(machines.all, second);
});
