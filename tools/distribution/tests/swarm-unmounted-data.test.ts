import { Stage } from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { removeNamed } from './named.ts';
import { SwarmApp } from './swarm-app.ts';
import { formSwarm, type Machine, SwarmMachines } from './swarm-machines.ts';

const COMPOSE_FILE = `services:
  web:
    image: rollcall/webapp
    scale: 2
    x-rollcall: { route: /, port: 3000, check: /health }
volumes: { uploads: {} }
`;

test("the uploads of a Swarm's tasks are marked, and move into a new volume from every host", async () => {
  const stage = await Stage.open('swarm-unmounted');
  onTestFinished(() => stage.close());
  const machines = await SwarmMachines.start(stage, ['one', 'two']);
  const [manager, worker] = machines.all as [Machine, Machine];
  const [app] = await Promise.all([SwarmApp.open(stage, machines, COMPOSE_FILE), formSwarm(manager, worker)]);
  onTestFinished(() => removeNamed(stage.docker, app.name));
  await app.configure({});
  await app.succeed('deploy --watch 0');
  for (const [index, machine] of machines.all.entries()) {
    const task = await machine.docker(
      'ps',
      '-q',
      '-f',
      'label=rollcall.service=web',
      '-f',
      'label=rollcall.role',
    );
    await machine.docker(
      'exec',
      '-u0',
      task.trim(),
      'sh',
      '-c',
      `mkdir /uploads; echo photo${index} > /uploads/${index}.jpg`,
    );
  }
  expect(await app.succeed('restart web --dry-run')).toContain(
    'web loses the data outside its volumes: files in /uploads',
  );

  await app.configure({}, { services: { web: { volumes: ['uploads:/uploads'] } } });
  expect(await app.succeed('deploy --watch 0')).not.toContain('loses');
  expect(await app.succeed('exec web -- cat /uploads/0.jpg /uploads/1.jpg')).toContain('photo0\nphoto1\n');
}, 1_500_000);
