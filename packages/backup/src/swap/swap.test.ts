import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { apply, neededBytes, phaseOf, revert } from './swap.ts';
import { type Run, run } from './trees.ts';

/** A directory with unusual files, one that contains another service's mount, and a single file. */
const TREES = `
rm -rf ./*; mkdir kept
for age in old new; do
  mkdir -p $age/a/empty $age/b/deep/'[x]' $age/b/deep/x
  for file in a/same a/.$age a/-$age "a/$(printf '\\377')" b/$age b/deep/x/$age c; do echo $age > "$age/$file"; done
  ln $age/a/same $age/a/hard; ln -s /$age $age/a/link; mkfifo $age/a/pipe
  echo theirs > $age/b/deep/'[x]'/file
done
chmod 700 old/a; chmod 2775 new/b; chmod 600 new/c
cp -a old live; cp -a new staged
echo outdated > staged/b/deep/'[x]'/file`;

function fixture() {
  const root = mkdtempSync(join(tmpdir(), 'swap-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const shell = (script: string) => execFileSync('sh', ['-ec', script], { cwd: root, encoding: 'latin1' });
  const list = (name: string) =>
    shell(`cd ${name}; { find . -printf '%p %y %m %n %U %l\\n'; grep -ra . .; } | LC_ALL=C sort`);
  const parts = ['a', 'b', 'c'].map((name) => ({
    name: `web/${name}`,
    live: join(root, 'live', name),
    staged: join(root, 'staged', name),
    spared: name === 'b' ? ['deep/[x]'] : [],
  }));
  shell(TREES);
  return { swap: { kept: join(root, 'kept'), parts }, shell, list, old: list('old'), fresh: list('new') };
}

/** Fails one file operation. A process that is killed also runs none after it. A copy fails partway. */
function failingAt(index: number, fault: 'killed' | 'error'): Run {
  let count = 0;
  return async (program, ...args) => {
    const current = count++;
    if (current < index || (current > index && fault === 'error')) return await run(program, ...args);
    if (current === index && program === 'cp') await run(program, '--attributes-only', ...args);
    throw new Error(fault);
  };
}

const fails = (work: Promise<void>) =>
  work.then(
    () => false,
    ({ message }) => {
      expect(message).toMatch(/^(killed|error)$/);
      return true;
    },
  );

test('replaces the data, keeps the old data, and leaves spared paths and mount points in place', async () => {
  const { swap, shell, list, fresh } = fixture();
  const inodes = () => shell(`ls -di live/* live/b/deep/'[x]'/file`);
  const before = inodes();
  await apply(swap, run);
  expect([list('live'), inodes()]).toEqual([fresh, before]);
  expect(list('kept/replaced/web/a')).toBe(list('old/a'));
});

test.each([
  [1, 3],
  [3, 1],
])('replacing %i MiB by %i MiB needs 3 MiB, without holes and spared paths', async (live, staged) => {
  const { swap, shell } = fixture();
  shell(`fill() { head -c "$1"M /dev/urandom > "$2"; }
    fill ${live} live/a/large; fill ${staged} staged/c; fill 5 'live/b/deep/[x]/large'; truncate -s 1G live/a/sparse`);
  expect((await neededBytes(swap, run)) / 2 ** 20).toBeCloseTo(3, 0);
});

test('reverts only the mounts that were replaced', async () => {
  const { swap, list, old } = fixture();
  await apply({ ...swap, parts: swap.parts.slice(1) }, run);
  await revert(swap, run);
  expect(list('live')).toBe(old);
});

test.for([
  ['a swap that is killed continues', apply, 'killed', apply],
  ['a swap that is killed can be reverted', apply, 'killed', revert],
  ['a swap that fails reverts itself', apply, 'error', undefined],
  ['a reversal that is killed continues', revert, 'killed', revert],
] as const)('at every file operation, %s', async ([, first, fault, next]) => {
  const { swap, shell, list, old, fresh } = fixture();
  let index = 0;
  for (; ; index++) {
    shell(TREES);
    if (first === revert) await apply(swap, run);
    if (!(await fails(first(swap, failingAt(index, fault))))) break;
    const phase = phaseOf(swap);
    if (phase !== 'replacing' && phase !== 'reverting')
      expect(list('live'), `${phase} at ${index}`).toBe(phase === 'replaced' ? fresh : old);
    await next?.(swap, run);
    expect(list('live'), `operation ${index}`).toBe(next === apply ? fresh : old);
  }
  expect(index).toBeGreaterThan(15);
});
