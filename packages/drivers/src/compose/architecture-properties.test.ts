import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseArchitecture } from './architecture.ts';

it('finds the architecture regardless of case, operating system prefix and variant', () => {
  const names = fc.constantFrom(
    ['amd64', 'amd64'],
    ['x86_64', 'amd64'],
    ['aarch64', 'arm64'],
    ['s390x', 's390x'],
  );
  const variant = fc.stringMatching(/^(\/v\d)?$/);
  fc.assert(
    fc.property(fc.constantFrom('', 'linux/'), names, variant, (prefix, [name, expected], suffix) => {
      const platform = `${prefix}${name}${suffix}`;
      expect([platform, platform.toUpperCase()].map(parseArchitecture)).toEqual([expected, expected]);
    }),
  );
});
