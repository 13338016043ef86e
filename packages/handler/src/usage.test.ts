import { expect, it } from 'vitest';
import { busyShare, hostUsage, readNodeUsage } from './usage.ts';

it.each<Record<string, string>>([
  {
    'cpu.stat': 'usage_usec 2500000\nuser_usec 1',
    'memory.current': '900\n',
    'memory.stat': 'active_file 1\ninactive_file 200',
  },
  {
    'cpuacct/cpuacct.usage': '2500000000\n',
    'memory/memory.usage_in_bytes': '900\n',
    'memory/memory.stat': 'inactive_file 1\ntotal_inactive_file 200',
  },
])('reads either version of cgroups', (files) => {
  expect(readNodeUsage((path) => files[path.replace('/sys/fs/cgroup/', '')] ?? '')).toEqual({
    cpuSeconds: 2.5,
    memoryBytes: 700,
  });
});

it("counts a host's stolen time as busy, and its guests only once", () => {
  const usage = hostUsage(
    'cpu  20 0 10 40 10 0 0 20 15 0\ncpu0 1\ncpu1 1\nMemTotal:   4 kB\nMemAvailable:  1 kB\noom_kill 3\n',
  );
  expect(usage).toMatchObject({ cores: 2, memoryBytes: 4096, availableBytes: 1024, kills: 3 });
  expect(busyShare(hostUsage(''), usage)).toBe(0.5);
});
