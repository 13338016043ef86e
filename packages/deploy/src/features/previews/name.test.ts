import fc from 'fast-check';
import { expect, it } from 'vitest';
import { derivePreviewName, parsePreviewName } from './name.ts';

it.each([
  ['feature/ABC-12_fix', 'feature-abc-12-fix'],
  ['refs/heads/main', 'main'],
  ['pr-', undefined],
  [' ', undefined],
])('derives from %j the name %s', (branch, name) => {
  expect(derivePreviewName(branch)).toBe(name);
});

it('derives a valid name that names itself, and keeps long branches apart', () => {
  fc.assert(
    fc.property(fc.stringMatching(/^[aü][aB1ü_./-]{0,80}$/, { size: 'max' }), (stem) => {
      const name = derivePreviewName(`${stem}1`) ?? '';
      expect([parsePreviewName(name), derivePreviewName(name)]).toEqual([name, name]);
      expect(derivePreviewName(`${stem}2`)).not.toBe(name);
    }),
  );
});
