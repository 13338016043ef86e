import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { memoryCounters } from './out-of-memory.ts';

it('reads any number of kills and any limit, in any order of counters', () => {
  const root = mkdtempSync(join(tmpdir(), 'cgroup-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const cgroup = join(root, 'sys/fs/cgroup');
  mkdirSync(cgroup, { recursive: true });
  const order = fc.shuffledSubarray(['oom', 'oom_kill', 'oom_kill_disable', 'oom_group_kill'], {
    minLength: 4,
  });
  const limit = fc.option(fc.maxSafeNat(), { nil: undefined });
  const property = fc.property(order, fc.nat(), limit, (names, kills, limitBytes) => {
    const lines = names.map((name) => `${name} ${name === 'oom_kill' ? kills : kills + 1}\n`);
    writeFileSync(join(cgroup, 'memory.events'), lines.join(''));
    writeFileSync(join(cgroup, 'memory.max'), `${limitBytes ?? 'max'}\n`);
    expect(memoryCounters(root)()).toEqual({ kills, limitBytes });
  });
  fc.assert(property, { numRuns: 30 });
});
