import { Stage, until } from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { removeNamed } from './named.ts';
import { SwarmApp } from './swarm-app.ts';
import { formSwarm, type Machine, SwarmMachines } from './swarm-machines.ts';

/** A file makes the runs of one node wait. */
const COMPOSE_FILE = `services:
  report:
    image: rollcall/webapp
    command: [sh, -c, "echo version \${VERSION}; while [ -e /tmp/hold ]; do touch /tmp/held; sleep 0.2; done"]
    x-rollcall: { schedule: "*/5 * * * * *" }
`;

test('on a Swarm, a job runs on the manager, and a deploy lets its run finish', async () => {
  const stage = await Stage.open('swarm-jobs');
  onTestFinished(() => stage.close());
  const machines = await SwarmMachines.start(stage, ['one', 'two']);
  const [manager, worker] = machines.all as [Machine, Machine];
  const [app] = await Promise.all([SwarmApp.open(stage, machines, COMPOSE_FILE), formSwarm(manager, worker)]);
  onTestFinished(() => removeNamed(stage.docker, app.name));
  await app.configure({});
  expect(await app.succeed('deploy --watch 0')).toContain('it has a schedule');
  expect((await app.ps()).hostsOf('report')).toEqual(['one']);

  await app.succeed("exec report -- sh -c 'touch /tmp/hold; until [ -e /tmp/held ]; do sleep 0.2; done'");
  await app.set({ VERSION: '2' });
  const deploying = app.succeed('deploy --watch 0');
  const markers = async () => (await manager.docker('ps', '-aq', '--filter', 'name=renamed')).trim();
  await Promise.race([deploying, until('the old node to leave', markers, { accept: Boolean })]);
  expect(await app.succeed('ps --json')).toMatch(/"leaving": ?\[/);
  expect(await app.succeed('logs report')).not.toContain('version 2');
  await manager.docker('exec', `${app.name}-report1`, 'rm', '/tmp/hold');
  await deploying;
  expect(await markers()).toBe('');

  expect(await app.succeed('jobs report --run')).toContain('succeeded');
  expect(await app.succeed('logs report')).toContain('version 2');
  expect(await app.succeed('jobs report')).not.toMatch(/interrupted|failed|Problems/);
}, 1_500_000);
