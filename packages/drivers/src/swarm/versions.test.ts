import fc from 'fast-check';
import { expect, it } from 'vitest';
import { versionProblems } from './versions.ts';

it.for([
  ['28.5.2+dfsg1', true, []],
  ['28.2.2', false, ['50129']],
  ['29.1.3', false, ['53141']],
  ['29.1.3', true, ['51798', '53141']],
  ['29.10.0', true, []],
  ['dev', true, []],
] as const)('Docker %s, encrypted: %s, has the faults %j', ([engineVersion, isEncrypted, issues]) => {
  const problems = versionProblems({ engineVersion }, isEncrypted);
  expect(problems.map((problem) => /issues\/(\d+)/.exec(problem)?.[1])).toEqual(issues);
});

it("compares versions numerically, and ignores a distribution's suffix", () => {
  const property = fc.property(
    fc.nat(20),
    fc.nat(20),
    fc.constantFrom('', '+dfsg1', '-ce'),
    (minor, patch, suffix) => {
      const problems = versionProblems({ engineVersion: `29.${minor}.${patch}${suffix}` }, false);
      expect(problems.some((problem) => problem.includes('/53141'))).toBe(minor < 8);
    },
  );
  fc.assert(property);
});
