import { until } from '@rollcall/testkit';
import { afterEach, expect, it } from 'vitest';
import { clusterOf, cookieFor, untilInService } from './cluster.ts';
import { expectLossless, loadWhile } from './load.ts';
import { serviceExits, untilRecovered, untilSeen } from './recovery.ts';

/** The directories that a balancer writes to, except `/run`. */
const DIRECTORIES = ['/nodes', '/usr/local/etc/haproxy'];

const running = clusterOf('resource-faults', async (cluster) => {
  const small = Object.fromEntries(DIRECTORIES.map((directory) => [directory, 'mode=1777,size=256k']));
  const [ha, s1, s2] = await Promise.all([
    // This is the lowest supported limit.
    cluster.balancer('ha', {
      tmpfs: small,
      ulimits: { nofile: 256 },
      env: { ROLLCALL_FAILED_GRACE_SECONDS: '1' },
    }),
    cluster.web('s1'),
    cluster.web('s2', { ulimits: { nofile: 64 } }),
  ]);
  await untilInService(ha, ['s1', 's2']);
  return { ha, s1, s2 };
});

afterEach(async () => {
  const { ha, s1, s2 } = running();
  await untilRecovered(ha, [s1, s2]);
  expect(await serviceExits([ha, s1, s2])).toEqual([]);
});

it('more clients than the limits of open files allow at once are all answered', async () => {
  const { ha } = running();
  const slow = Array.from({ length: 300 }, () => ha.get('/slow?ms=200', { limitMs: 60_000 }));
  const answers = await Promise.all(slow);
  expect(answers.map(({ status }) => status)).toEqual(answers.map(() => 200));
  // An overflow of the listen queue resets a connection only rarely, but the kernel counts each one.
  const [names = [], values = []] = (await ha.container.exec(['cat', '/proc/net/netstat'])).stdout
    .split('\n')
    .map((line) => line.split(' '));
  expect(values[names.indexOf('ListenOverflows')]).toBe('0');
});

it('a paused node leaves the rotation, and returns when it continues', async () => {
  const { ha, s1, s2 } = running();
  const cookie = await cookieFor(ha, 's1');
  await s2.container.pause();
  try {
    await untilInService(ha, ['s1']);
    expectLossless(await loadWhile([ha], async () => {}));
    expect((await ha.get('/', { headers: { cookie } })).json()).toMatchObject({ host: 's1' });
  } finally {
    await s2.container.unpause();
  }
  await untilSeen(s2, [s1, ha], 'alive');
});

it('a paused balancer answers when it continues', async () => {
  const { ha, s1, s2 } = running();
  await ha.container.pause();
  const waiting = ha.get('/', { limitMs: 600_000 }).then(({ status }) => status, String);
  try {
    for (const node of [s1, s2]) await untilSeen(node, [ha], 'failed');
  } finally {
    await ha.container.unpause();
  }
  expect(await waiting).toBe(200);
});

it('nodes join and leave while a balancer cannot write files, which follow when there is room', async () => {
  const { cluster, ha } = running();
  for (const directory of DIRECTORIES)
    await ha.container.exec(['sh', '-c', `cat /dev/zero > ${directory}/.filler`]);

  const [s3, s4] = await Promise.all([cluster.web('s3'), cluster.web('s4')]);
  await until('s3 and s4 to serve', async () => (await ha.answering(4)).join() === 's1,s2,s3,s4');
  await until('the problem in the status', () => ha.status(), {
    accept: (seen) => /\/nodes.*no space/.test(seen?.problem ?? ''),
  });
  expectLossless(await loadWhile([ha], () => s3.container.stop()));
  expect(await ha.configured()).toEqual(['s1', 's2']);

  for (const directory of DIRECTORIES) await ha.container.exec(['rm', `${directory}/.filler`]);
  await untilInService(ha, ['s1', 's2', 's4']);
  expect(await s4.container.stop()).toBe(0);
  await until('the problem to be gone', async () => (await ha.status())?.problem === undefined);
});
