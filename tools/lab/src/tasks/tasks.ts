import { isDeepStrictEqual } from 'node:util';
import { type Balancer, type ClusterNode, until } from '@rollcall/testkit';
import { holdUpload } from '../cluster/held-upload.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { processTree } from '../cluster/process-tree.ts';
import type { Shown } from '../cluster/stats-page.ts';
import { hold } from '../errors.ts';
import { collectLogs } from './collect-logs.ts';

type Task = (lab: LabCluster) => Promise<void>;

/** Starts a balancer with two nodes. A third node ships its logs to a collector. */
async function task0(lab: LabCluster): Promise<void> {
  const ha = await lab.balancer();
  await lab.web('s1');
  await lab.web('s2');
  await lab.untilInService(ha, 's1', 's2');
  await lab.savePicture('stats.png', ha, { s1: 'UP', s2: 'UP' });
  await collectLogs(lab);
}

/** Shows that s6 supervises several processes, restarts killed ones, and stops the container cleanly. */
async function task1(lab: LabCluster): Promise<void> {
  const ha = await lab.balancer();
  const s1 = await lab.web('s1');
  await lab.web('s2');
  await lab.untilInService(ha, 's1', 's2');
  await saveTree('processes-ha.txt', lab, ha, ['serf agent', 'haproxy -W', 'handler/dist/main.js']);
  await saveTree('processes-s1.txt', lab, s1, ['serf agent', 'demo/server.js', 'handler/dist/main.js']);

  for (const service of ['haproxy', 'handler']) {
    const before = await ha.killService(service);
    const after = await until(`another ${service}`, async () => {
      const pid = await ha.pidOf(service);
      return pid > 0 && pid !== before ? pid : undefined;
    });
    lab.log(`kill -9 of ${service} (${before}): restarted (${after})`);
  }
  await lab.untilInService(ha, 's1', 's2');
  await saveTree('processes-ha-after-kill.txt', lab, ha, [
    'serf agent',
    'haproxy -W',
    'handler/dist/main.js',
  ]);
  await lab.savePicture('stats.png', ha, { s1: 'UP', s2: 'UP' });

  for (const node of [s1, ha]) await lab.stop(node);
}

/** Saves the process tree once all of these commands are running, because they do not start simultaneously. */
async function saveTree(file: string, lab: LabCluster, node: ClusterNode, commands: string[]): Promise<void> {
  const processes = await until(
    `${commands.join(', ')} in ${node.name}`,
    async () => await lab.processes(node),
    { accept: (all) => commands.every((words) => all.some(({ command }) => command.includes(words))) },
  );
  await lab.save(file, processTree(processes));
}

/** Shows that nodes form one cluster in any start order, even without a balancer. */
async function task2(lab: LabCluster): Promise<void> {
  const s1 = await lab.web('s1');
  const s2 = await lab.web('s2');
  await untilKnown(lab, s1, ['s1', 's2']);
  await untilKnown(lab, s2, ['s1', 's2']);

  const ha = await lab.balancer();
  await lab.untilInService(ha, 's1', 's2');
  await untilKnown(lab, s1, ['ha', 's1', 's2']);

  await lab.stop(ha);
  await untilKnown(lab, s1, ['s1', 's2']);
  await untilKnown(lab, s2, ['s1', 's2']);
  await ha.container.start();
  await lab.untilInService(ha, 's1', 's2');

  for (const node of [ha, s1, s2]) await lab.saveLogs(`docker-logs-${node.name}.txt`, node);
}

/** Waits until a node sees exactly these members as alive, including itself. */
async function untilKnown(lab: LabCluster, node: ClusterNode, names: readonly string[]): Promise<void> {
  await until(
    `only ${names.join(', ')} alive for ${node.name}`,
    async () => {
      const { members = [] } = (await node.status()) ?? {};
      return members.flatMap(({ name, status }) => (status === 'alive' ? [name] : [])).sort();
    },
    { accept: (alive) => isDeepStrictEqual(alive, names) },
  );
  lab.log(`${node.name} knows ${names.join(', ')}`);
}

const SERF_LOG = '/var/log/serf.log';

/** Shows that the balancer's handler logs joins, a leave and a failure. */
async function task3(lab: LabCluster): Promise<void> {
  // Shorten the grace period, so that a failed node is removed quickly.
  const ha = await lab.balancer({ env: { ROLLCALL_FAILED_GRACE_SECONDS: '2' } });
  await lab.untilInService(ha);
  const before = await ha.container.logs();
  hold(!before.includes('s1'), 'the log of ha does not mention s1 before it joins', before);
  await lab.save('docker-logs-ha-before-s1.txt', before);

  const s1 = await lab.web('s1');
  await lab.untilInService(ha, 's1');
  await untilWritten(ha, /^\S+ joined s1 \d+\.\d+\.\d+\.\d+ /m);
  await lab.saveLogs('docker-logs-ha-after-s1.txt', ha);
  await lab.saveLogs('docker-logs-s1.txt', s1);

  const s2 = await lab.web('s2');
  // Keep one node running, because the balancer does not remove its last server.
  await lab.web('s3');
  await lab.untilInService(ha, 's1', 's2', 's3');
  await lab.stop(s1);
  await untilWritten(ha, /^\S+ left s1 \d+\.\d+\.\d+\.\d+ backend$/m);
  await s2.container.kill();
  await untilWritten(ha, /^\S+ failed s2 \d+\.\d+\.\d+\.\d+ backend$/m);
  await lab.untilInService(ha, 's3');
  await lab.save('serf.log', (await ha.container.readFile(SERF_LOG)) ?? '');
}

async function untilWritten(ha: Balancer, line: RegExp): Promise<void> {
  await until(`${line} in ${SERF_LOG}`, () => ha.container.readFile(SERF_LOG), {
    accept: (text = '') => line.test(text),
  });
}

/** Shows that haproxy.cfg is rendered from the template and the members. */
async function task4(lab: LabCluster): Promise<void> {
  const { ha, s1, s2 } = await saveConfigs(lab);
  await lab.saveDockerPs('docker-ps.txt');
  for (const node of [ha, s1, s2]) await lab.saveInspect(`docker-inspect-${node.name}.json`, node);
}

/** Shows that `/nodes` has a file per node, and that a stopped node is removed from it and from haproxy.cfg. */
async function task5(lab: LabCluster): Promise<void> {
  const { ha, s1, s2 } = await saveConfigs(lab);
  await lab.saveNodes('nodes-before.txt', ha);
  await lab.saveDockerPs('docker-ps-before.txt');
  for (const node of [ha, s1, s2]) await lab.saveInspect(`docker-inspect-${node.name}.json`, node);
  await lab.stop(s1);
  await lab.untilInService(ha, 's2');
  await lab.saveConfig('haproxy-4-s1-stopped.cfg', ha);
  await lab.saveNodes('nodes-after.txt', ha);
  await lab.saveDockerPs('docker-ps-after.txt');
}

/** Starts `ha`, `s1` and `s2` sequentially, and saves haproxy.cfg once it reflects each of them. */
async function saveConfigs(lab: LabCluster): Promise<{ ha: Balancer; s1: ClusterNode; s2: ClusterNode }> {
  const ha = await lab.balancer();
  await lab.untilInService(ha);
  await lab.saveConfig('haproxy-1-ha.cfg', ha);
  const s1 = await lab.web('s1');
  await lab.untilInService(ha, 's1');
  await lab.saveConfig('haproxy-2-s1.cfg', ha);
  const s2 = await lab.web('s2');
  await lab.untilInService(ha, 's1', 's2');
  await lab.saveConfig('haproxy-3-s2.cfg', ha);
  return { ha, s1, s2 };
}

/** Long enough to take a screenshot on a busy machine. The held request completes right after that. */
const DRAIN_SECONDS = 300;

/** Shows that traffic follows membership: three nodes join, then `s1` drains and is removed. */
async function task6(lab: LabCluster): Promise<void> {
  const ha = await lab.balancer();
  const s1 = await lab.web('s1', { env: { ROLLCALL_DRAIN_SECONDS: String(DRAIN_SECONDS) } });
  await lab.untilInService(ha, 's1');
  await saveStep(lab, ha, '1-one-node', { s1: 'UP' });
  await lab.web('s2');
  await lab.untilInService(ha, 's1', 's2');
  await saveStep(lab, ha, '2-two-nodes', { s1: 'UP', s2: 'UP' });
  await lab.web('s3');
  await lab.untilInService(ha, 's1', 's2', 's3');
  await saveStep(lab, ha, '3-three-nodes', { s1: 'UP', s2: 'UP', s3: 'UP' });

  const upload = await holdUpload(ha, 's1');
  try {
    const stopped = lab.stop(s1);
    // Prevent an unhandled rejection until the promise is awaited below.
    stopped.catch(() => undefined);
    await saveStep(lab, ha, '4-s1-leaving', { s1: 'MAINT', s2: 'UP', s3: 'UP' });
    const response = await upload.end();
    hold(/^200 .*"host":"s1"/.test(response), 's1 completes the in-flight request', response);
    await stopped;
  } finally {
    upload.abandon();
  }
  await lab.untilInService(ha, 's2', 's3');
  await saveStep(lab, ha, '5-s1-gone', { s2: 'UP', s3: 'UP' });
}

async function saveStep(
  lab: LabCluster,
  ha: Balancer,
  step: string,
  shown: Record<string, Shown>,
): Promise<void> {
  await lab.savePicture(`stats-${step}.png`, ha, shown);
  await lab.saveDockerPs(`docker-ps-${step}.txt`);
}

/** The tasks in order. Each runs in a separate cluster. */
export const TASKS: readonly Task[] = [task0, task1, task2, task3, task4, task5, task6];
