import { Stage } from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { removeNamed } from './named.ts';
import { SwarmApp, WEB_ONLY } from './swarm-app.ts';
import { formSwarm, type Machine, SwarmMachines, untilHostIs } from './swarm-machines.ts';
import { WebhookInbox } from './webhook-inbox.ts';

test('on a Swarm, commands cause no alerts, and a lost host is one problem until it returns', async () => {
  const stage = await Stage.open('swarm-notifications');
  onTestFinished(() => stage.close());
  const machines = await SwarmMachines.start(stage, ['one', 'two']);
  const [manager, worker] = machines.all as [Machine, Machine];
  const [app, inbox] = await Promise.all([
    SwarmApp.open(stage, machines, WEB_ONLY),
    WebhookInbox.open(stage),
    formSwarm(manager, worker),
  ]);
  onTestFinished(() => removeNamed(stage.docker, app.name));
  await app.configure({}, { cluster: { notify: { url: inbox.url, heartbeat: inbox.url, interval: '2s' } } });
  for (const VERSION of ['1', '2']) {
    await app.set({ VERSION });
    await app.succeed('deploy --watch 0');
    await inbox.expect(/^succeeded deploy: The deploy of web finished/);
  }
  expect((await app.ps()).hostsOf('monitor')).toEqual(['one']);
  await app.succeed('drain --host two');
  await inbox.expectSilence();
  await app.succeed('drain --host two --undo');

  await worker.dropping(['--source', await manager.address()], async () => {
    await inbox.expect(/^firing host: 1 of 2 hosts is down: two.$/);
    await untilHostIs('down', manager, worker);
    await app.succeed('scale 1');
    await inbox.expectSilence();
    expect(await app.succeed('ps')).toMatch(/Problems\n {2}1 of 2 hosts is down: two.*\n {4}two: it is down/);
  });
  await inbox.expect(/^resolved host/);
  await app.succeed('down --yes');
  await inbox.expect();
}, 1_800_000);
