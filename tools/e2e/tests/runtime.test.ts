import { until } from '@rollcall/testkit';
import { expect, it } from 'vitest';
import { clusterOf, untilInService } from './cluster.ts';

const running = clusterOf('runtime', async (cluster) => {
  const [ha, s1] = await Promise.all([cluster.balancer(), cluster.web('s1')]);
  await untilInService(ha, ['s1']);
  return { ha, s1 };
});

async function workerPid(): Promise<string | undefined> {
  return /^Pid: (\d+)$/m.exec(await running().ha.runtime('show info'))?.[1];
}

/** Values that change when HAProxy is reloaded or the server s1 is replaced. */
async function fingerprint() {
  const { ha } = running();
  const servers = await ha.runtime('show servers state');
  const s1 = servers.split('\n').find((line) => line.includes(' s1 '));
  return {
    worker: await workerPid(),
    // be_id be_name srv_id srv_name address op_state admin_state (management guide, "show servers state")
    s1: s1?.split(' ').slice(0, 7),
  };
}

it('adds and removes nodes without a reload and without touching the others', async () => {
  const { cluster, ha } = running();
  const before = await fingerprint();
  // In flight at s1 during all of it: its connection must stay open.
  const inFlight = ha.get('/events?count=50', { limitMs: 300_000 }).then((answer) => answer.text(), String);

  const s2 = await cluster.web('s2');
  await untilInService(ha, ['s1', 's2']);
  expect(await s2.container.stop()).toBe(0);
  await untilInService(ha, ['s1']);

  const events = (await inFlight).match(/^data: .*"s1"/gm);
  expect(events).toHaveLength(50);
  expect(await fingerprint()).toEqual(before);
});

// One call for both commands: the handler could correct the first before the second arrives.
it.each([
  ['a server taken out', 'set server web/s1 state maint'],
  ['a server whose weight was changed', 'set server web/s1 weight 7'],
  ['a server without a node', 'add server web/x 127.0.0.1:9; @1 set server web/x state ready'],
])('corrects a change by hand: %s', async (_, command) => {
  const { ha } = running();
  const before = { worker: await workerPid(), corrections: await corrections() };

  await ha.runtime(command);

  await until('the correction', async () => (await corrections()) > before.corrections);
  await untilInService(ha, ['s1']);
  expect(await workerPid()).toBe(before.worker);
});

/** How many corrections the log has. */
async function corrections(): Promise<number> {
  const log = await running().ha.container.logsJson('handler');
  return log.filter(({ msg }) => msg === "HAProxy's state has drifted; correcting it").length;
}
