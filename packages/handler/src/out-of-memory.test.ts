import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { memoryCounters } from './out-of-memory.ts';

const V2_EVENTS = 'low 0\nhigh 0\nmax 91\noom 7\noom_kill 2\noom_group_kill 0\n';
const V1_EVENTS = 'oom_kill_disable 0\nunder_oom 0\noom_kill 2\n';

it.each<[string, string, Record<string, string>, object | undefined]>([
  ['v2', '0::/\n', { 'memory.events': V2_EVENTS, 'memory.max': '1024\n' }, { kills: 2, limitBytes: 1024 }],
  ['v2 without a limit', '0::/\n', { 'memory.events': V2_EVENTS, 'memory.max': 'max\n' }, { kills: 2 }],
  [
    "v2 in the host's cgroup namespace",
    '0::/system.slice/docker-1.scope\n',
    { 'system.slice/docker-1.scope/memory.events': V2_EVENTS },
    { kills: 2 },
  ],
  [
    'v1',
    '4:memory:/docker/1\n0::/docker/1\n',
    { 'memory/memory.oom_control': V1_EVENTS, 'memory/memory.limit_in_bytes': '1024\n' },
    { kills: 2, limitBytes: 1024 },
  ],
  [
    'v1 without a limit',
    '4:memory:/docker/1\n',
    { 'memory/memory.oom_control': V1_EVENTS, 'memory/memory.limit_in_bytes': '9223372036854771712\n' },
    { kills: 2 },
  ],
  ['v2 without the memory controller', '0::/\n', {}, undefined],
])('reads the counters of cgroup %s', async (_what, own, files, expected) => {
  const root = await mkdtemp(join(tmpdir(), 'cgroup-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const write = async (path: string, text: string) => {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  };
  await write('proc/self/cgroup', own);
  for (const [path, text] of Object.entries(files)) await write(`sys/fs/cgroup/${path}`, text);
  expect(memoryCounters(root)()).toEqual(expected);
});
