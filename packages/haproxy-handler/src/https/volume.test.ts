import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isPersistent } from './volume.ts';

const mounts = (...more: string[]) =>
  [
    '22 1 0:20 / / rw,relatime - overlay overlay rw',
    '23 22 0:21 / /var/lib/rollcall-old rw - ext4 /dev/sda1 rw',
    ...more,
  ].join('\n');
const at = (place: string, type: string) =>
  `24 22 8:1 /volumes/x ${place} rw,relatime master:1 - ${type} /dev/sda1 rw`;

it.each([
  ["the container's own layer", mounts(), false],
  ['a volume', mounts(at('/var/lib/rollcall', 'ext4')), true],
  ['a volume above it', mounts(at('/var/lib', 'xfs')), true],
  ['a tmpfs', mounts(at('/var/lib/rollcall', 'tmpfs')), false],
  ['a tmpfs on a volume', mounts(at('/var/lib', 'ext4'), at('/var/lib/rollcall', 'tmpfs')), false],
  ['no list of mounts', '', false],
])('%s', (_, text, expected) => {
  expect(isPersistent(text, '/var/lib/rollcall/https')).toBe(expected);
});

it('uses the deepest mount above a directory, in any order of mounts', () => {
  const ancestors = ['/var/lib/store', '/var/lib', '/var'];
  const mount = fc.record({
    path: fc.constantFrom(...ancestors, '/', '/var/li', '/var/lib/store/a'),
    type: fc.constantFrom('ext4', 'tmpfs'),
    tags: fc.constantFrom('', ' shared:1', ' shared:1 master:2'),
  });
  const property = fc.property(fc.array(mount), (all) => {
    const lines = all.map(
      ({ path, type, tags }) => `2 1 8:1 /source ${path} rw${tags} - ${type} /dev/a rw\n`,
    );
    const [visible] = ancestors.flatMap((each) => all.findLast(({ path }) => path === each) ?? []);
    expect(isPersistent(lines.join(''), '/var/lib/store')).toBe(visible?.type === 'ext4');
  });
  fc.assert(property);
});
