import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isClearlyWorse } from './compare.ts';

const count = (text: string) => {
  const [errors = 0, responses = 0] = text.split('/').map(Number);
  return { errors, responses };
};

it.each([
  ['everything fails', '0/100', '0/5', '5/5', true],
  ['everything fails, and traffic has only just begun', '0/0', '0/6', '6/6', true],
  ['one path in ten fails', '0/100', '0/100', '10/100', true],
  ['an app with some errors now fails everything', '20/100', '4/20', '20/20', true],
  ['the old node has stopped first', '0/100', '0/0', '5/5', true],
  ['a few errors', '0/100', '0/4', '4/4', false],
  ['as many errors as before', '30/100', '15/50', '17/50', false],
  ['a significant but tiny difference', '0/100', '10/100000', '200/100000', false],
  ['a dependency fails for all nodes', '0/100', '19/20', '20/20', false],
  ['the known errors all land on the new node', '50/100', '0/40', '40/40', false],
  ['nothing to compare with', '0/0', '0/0', '50/50', false],
])('%s: before %s, old %s, new %s', (_, before, old, fresh, isWorse) => {
  expect(isClearlyWorse([{ before: count(before), old: count(old), new: count(fresh) }])).toBe(isWorse);
});

it('rolls back fewer than 1 in 200 deploys that change nothing, at any error rate', () => {
  const DEPLOYS = 2_000;
  const CHECKS = 20;
  const perCheck = 10;
  const draws = fc.sample(fc.noBias(fc.nat(999)), {
    numRuns: DEPLOYS * (100 + 2 * CHECKS * perCheck),
  });
  let rollbacks = 0;
  for (let deploy = 0; deploy < DEPLOYS; deploy += 1) {
    const perMille = [10, 50, 200, 500, 900][deploy % 5] ?? 0;
    const more = ({ responses, errors }: ReturnType<typeof count>, added: number) => ({
      responses: responses + added,
      errors: errors + draws.splice(-added).filter((draw) => draw < perMille).length,
    });
    let samples = { before: more(count('0/0'), 100), old: count('0/0'), new: count('0/0') };
    const verdicts = Array.from({ length: CHECKS }, () => {
      samples = { ...samples, old: more(samples.old, perCheck), new: more(samples.new, perCheck) };
      return isClearlyWorse([samples]);
    });
    rollbacks += Number(verdicts.includes(true));
  }
  expect(rollbacks).toBeLessThan(DEPLOYS / 200);
});
