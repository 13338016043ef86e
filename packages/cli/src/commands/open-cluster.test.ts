import { Project } from '@rollcall/app-file';
import { engineContainer } from '@rollcall/deploy/testing';
import type { Docker } from '@rollcall/docker';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DockerEngine } from '../../../drivers/src/docker/docker-engine.ts';
import { SwarmApi } from '../../../drivers/src/swarm/engine/api.ts';
import { rollcall } from '../cli.ts';
import type { CommandHost } from './command.ts';
import { connectToDriver } from './open-cluster.ts';
import { recordingHost } from './test-host.ts';

beforeEach(() => void vi.spyOn(Project, 'find').mockResolvedValue(undefined));
afterEach(() => void vi.restoreAllMocks());

const NO_LEADER = 'rpc error: code = Unknown desc = The swarm does not have a leader.';
const manager = { NodeID: 'm1', LocalNodeState: 'active', ControlAvailable: true, Error: '' };
const leaderless = { ...manager, Error: NO_LEADER };
const outside = { NodeID: '', LocalNodeState: 'inactive', ControlAvailable: false, Error: '' };

const bridge = { id: 'n1', name: 'shop', labels: { 'rollcall.cluster': 'shop' } };
const overlay = { ...bridge, labels: { ...bridge.labels, 'rollcall.manager': 'm1' } };

/** An engine that lists no network, and holds a stopped task of a cluster. */
function engineIn(Swarm: object, taskCluster = 'shop') {
  vi.spyOn(SwarmApi.prototype, 'call').mockResolvedValue({ Swarm });
  const engine = new DockerEngine({} as Docker, 'ssh://one');
  const labels = { 'rollcall.cluster': taskCluster, 'com.docker.swarm.task.id': 't1' };
  return Object.assign(engine, {
    containers: async () => [engineContainer('shop_ha.m1.t1', { labels, state: 'exited' })],
    network: vi.fn<DockerEngine['network']>(async () => undefined),
  });
}

async function runsOnSwarm(engine: DockerEngine, wantsSwarm?: boolean): Promise<boolean> {
  const host = recordingHost({ connect: async () => engine }) as unknown as CommandHost;
  const location = { name: 'shop', host: undefined, isFromFile: false };
  const keys = wantsSwarm === undefined ? undefined : { swarm: wantsSwarm ? {} : undefined };
  return (await connectToDriver(location, host, keys)).driver.hosts !== undefined;
}

describe("an engine with the cluster's tasks", () => {
  it.each(['ps', 'up', 'down', 'deploy shop:2'])('rejects `%s` without a Swarm leader', async (line) => {
    const host = recordingHost({ connect: async () => engineIn(leaderless) });
    expect(await rollcall([...line.split(' '), '-c', 'shop'], host)).toBe(1);
    expect(host.text()).toContain(
      `the engine at ssh://one cannot read the Swarm of the cluster "shop": ${NO_LEADER.slice(0, -1)} [ENGINE_FAILED]`,
    );
    expect(host.text()).toContain('more than half of its managers');
  });

  it.each([true, false])('rejects an app file without a Swarm leader (swarm key: %s)', async (wantsSwarm) => {
    await expect(runsOnSwarm(engineIn(leaderless), wantsSwarm)).rejects.toThrow('does not have a leader');
  });

  it('reports the missing leader while its overlay network still exists', async () => {
    const engine = engineIn(leaderless);
    engine.network.mockResolvedValue(overlay);
    await expect(runsOnSwarm(engine)).rejects.toThrow('does not have a leader');
  });

  it.each([
    [leaderless, 'does not have a leader', '--force-new-cluster'],
    [{ ...outside, LocalNodeState: 'pending' }, 'its Swarm state is "pending"', 'If this engine is a worker'],
    [
      { ...outside, LocalNodeState: 'locked', Error: 'Swarm is encrypted' },
      'encrypted',
      'docker swarm unlock',
    ],
    [{ ...manager, ControlAvailable: false }, 'is not the manager', 'x-rollcall.host'],
  ])('is not taken for a single host: %j', async (swarm, message, advice) => {
    await expect(runsOnSwarm(engineIn(swarm))).rejects.toMatchObject({
      message: expect.stringContaining(message),
      advice: expect.arrayContaining([expect.stringContaining(advice)]),
    });
  });

  it('finds the cluster if a leader is elected during the check', async () => {
    const engine = engineIn(manager);
    engine.network.mockResolvedValueOnce(undefined).mockResolvedValue(overlay);
    expect(await runsOnSwarm(engine)).toBe(true);
  });

  it.each([
    ['has left the Swarm', outside],
    ['manages a Swarm from which the cluster was removed', manager],
  ])('is a single host if it %s', async (_, swarm) => {
    expect(await runsOnSwarm(engineIn(swarm))).toBe(false);
  });
});

describe('an engine in a Swarm without a leader', () => {
  it('keeps running a single-host cluster', async () => {
    const engine = engineIn(leaderless);
    engine.network.mockResolvedValue(bridge);
    expect(await runsOnSwarm(engine)).toBe(false);
  });

  it("starts a single-host cluster alongside another cluster's tasks", async () => {
    expect(await runsOnSwarm(engineIn(leaderless, 'blog'))).toBe(false);
  });
});
