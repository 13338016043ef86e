import { expect, it } from 'vitest';
import type { NotReady } from './not-ready.ts';
import { WaitTimeouts } from './timeouts.ts';

const missing = (more: Partial<NotReady> = {}): NotReady[] => [
  { node: 's1', why: 'at ha: not discovered yet', isRejected: false, isUnreachable: false, ...more },
];

/** Checks every second, with a limit of 60 s. @returns after how many seconds it is exceeded, and why */
function exceeded(check: (second: number) => [missing: NotReady[], lost: NotReady[]]): string | undefined {
  let second = 0;
  const limits = new WaitTimeouts(60_000, 5_000, () => second * 1000);
  for (; second < 100; second += 1) {
    const why = limits.exceeded(...check(second));
    if (why) return `${second} s: ${why.message} [${why.code}]`;
  }
  return undefined;
}

it.each<[string, Parameters<typeof exceeded>[0], string | undefined]>([
  ['does not become ready', () => [missing(), []], '60 s: s1 did not become ready within 60 s [NOT_READY]'],
  ['becomes ready', (second) => [second < 59 ? missing() : [], []], undefined],
  [
    'gets none of its routes',
    () => [missing({ isRejected: true }), []],
    '6 s: the routes of s1 were rejected [ROUTE_REFUSED]',
  ],
  [
    'is not reached',
    () => [missing({ isUnreachable: true }), []],
    '15 s: the balancers cannot reach the app in s1 [NOT_READY]',
  ],
  [
    'is not reached now and then',
    (second) => [second < 50 ? missing({ isUnreachable: second % 9 !== 0 }) : [], []],
    undefined,
  ],
  [
    'does not stay ready',
    (second) => (second < 3 ? [[], []] : [missing(), missing()]),
    '18 s: s1 did not stay ready [NOT_READY]',
  ],
  [
    'comes and goes',
    (second) => (second % 4 === 0 ? [[], []] : [missing(), missing()]),
    '65 s: s1 did not become ready within 65 s [NOT_READY]',
  ],
])('a node that %s', (_what, check, expected) => {
  expect(exceeded(check)).toBe(expected);
});
