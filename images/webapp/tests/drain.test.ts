import { isDeepStrictEqual } from 'node:util';
import { AMPLE_TIME, request, Stage, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

/**
 * A balancer that the test controls: it answers `idle` with true once /tmp/idle exists. A real one answers too quickly
 * for these cases.
 */
const BALANCER = `
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineHandler } from '@rollcall/handler';
import { drainQuery, idleQuery } from '@rollcall/membership';

const isIdle = () => existsSync('/tmp/idle');

export default defineHandler({
  name: 'balancer',
  variables: {},
  services: [],
  start({ queries }) {
    queries.answer(drainQuery, async () => ({ applied: true, inFlight: 3 }));
    queries.answer(idleQuery, async (_, { signal }) => {
      while (!isIdle() && !signal.aborted) await sleep(10);
      return isIdle() ? { idle: true, inFlight: 0 } : { idle: false, inFlight: 3 };
    });
    return {};
  },
});
`;

interface Status {
  phase: string;
  members: { name: string; status: string; role?: string }[];
  /** Null until the role has started. */
  roleStatus: { state: string; drain?: { askedAt: string; balancers: object[] } } | null;
}

async function statusOf(node: TestContainer): Promise<Status> {
  return JSON.parse((await node.readFile('/run/rollcall/status.json')) ?? '');
}

describe('a web node', () => {
  let stage: Stage;
  let network: string;
  let balancer: TestContainer;
  let node: TestContainer;

  const url = () => `http://127.0.0.1:${node.port(3000)}/`;
  const signal = (option: string) => node.exec(['s6-svc', option, '/run/rollcall/scandir/handler']);
  const logged = async (message: string) =>
    (await node.logsJson('handler')).find(({ msg }) => String(msg).includes(message));
  const untilLogged = (message: string) => until(`"${message}" in the log`, () => logged(message));
  const untilState = (state: string) =>
    until(`state ${state}`, () => statusOf(node), {
      accept: ({ roleStatus }) => roleStatus?.state === state,
    });

  async function runNode(name: string, env: Record<string, string> = {}): Promise<void> {
    node = await stage.run({
      image: 'rollcall/webapp',
      hostname: name,
      network,
      env: { ...AMPLE_TIME, ...env },
      ports: [3000],
    });
    // The node can join ha before ha has announced its role.
    await until(`${name} to be ready and see ha as a balancer`, () => statusOf(node), {
      accept: ({ members, roleStatus }) =>
        roleStatus?.state === 'ready' &&
        members.some(({ name, status, role }) => name === 'ha' && status === 'alive' && role === 'balancer'),
    });
  }

  beforeAll(async () => {
    stage = await Stage.open('drain');
    network = await stage.network();
    balancer = await stage.run({
      image: 'rollcall/base',
      hostname: 'ha',
      network,
      aliases: ['rollcall'],
      files: { '/opt/rollcall/role/index.js': BALANCER },
    });
  });
  beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => console.log(await node.logs(), await balancer.logs()));
  });
  afterAll(() => stage.close());

  it('stops its app only when no balancer has a request in flight there', async () => {
    await runNode('s1');
    const stopped = node.stop();
    await until("the balancer's answer in the status", () => statusOf(node), {
      accept: ({ roleStatus }) =>
        roleStatus?.state === 'draining' &&
        isDeepStrictEqual(roleStatus.drain?.balancers, [{ node: 'ha', applied: true, inFlight: 3 }]),
    });
    expect((await request(url())).status).toBe(200);
    await balancer.exec(['touch', '/tmp/idle']);
    expect(await stopped).toBe(0);
    expect(await logged('no more requests are in flight')).toBeDefined();
    await balancer.exec(['rm', '/tmp/idle']);
  });

  it('does not wait for a balancer that is gone', async () => {
    await runNode('s2', { ROLLCALL_DRAIN_SECONDS: '600' });
    const stopped = node.stop({ timeoutSeconds: 700 });
    await untilLogged('has stopped sending new requests');
    await balancer.kill();
    expect(await stopped).toBe(0);
    expect(await logged('no longer waiting for')).toMatchObject({ balancers: ['ha'] });
    await balancer.start();
  });

  it('stays drained over a restart of its handler, until the drain is undone', async () => {
    await runNode('s3');
    await balancer.exec(['touch', '/tmp/idle']);
    const drained = (before?: Status) =>
      until('the drain to be complete', () => statusOf(node), {
        accept: ({ phase, roleStatus }) =>
          phase === 'drained' && roleStatus?.drain?.askedAt !== before?.roleStatus?.drain?.askedAt,
      });

    await signal('-1');
    const before = await drained();
    await signal('-k');
    const after = await drained(before);
    expect(after.roleStatus).toMatchObject({
      state: 'draining',
      drain: { balancers: [{ node: 'ha', applied: true, inFlight: 0 }] },
    });
    expect((await request(url())).status).toBe(200);

    await signal('-2');
    await untilState('ready');
    expect(await node.stop()).toBe(0);
  });
});
