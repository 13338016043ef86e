import { expect, it } from 'vitest';
import type { RequestRecord } from '../load/record.ts';
import { timingsOf } from './timings.ts';
import type { Window } from './window.ts';

const answer = (node: string, sentAt: number, endedAt: number): RequestRecord => ({
  id: sentAt,
  kind: 'get',
  sentAt,
  endedAt,
  outcome: 'right',
  node,
});
const join: Window = { what: 'join', node: 's3', from: 1_000, struckBy: 2_000, until: 2_000, readyAt: 1_450 };
const stop: Window = { what: 'stop', node: 's3', from: 5_000, struckBy: 6_000, until: 8_000 };

it('measures from run and ready to the first response, and from stop to the last request and the exit', () => {
  const records = [answer('s3', 1_520, 1_560), answer('s3', 1_500, 1_550), answer('s3', 5_100, 5_900)];
  expect(timingsOf([...records, answer('s4', 1, 2)], [join, stop])).toEqual({
    runToFirstAnswer: [550],
    readyToFirstAnswer: [100],
    stopToLastRequest: [100],
    stopToEnd: [1_000],
  });
});

it('takes a node that got nothing after its stop for an immediate end of requests, and knows nothing of a silent one', () => {
  expect(timingsOf([answer('s3', 4_000, 4_001)], [stop]).stopToLastRequest).toEqual([0]);
  expect(timingsOf([], [join]).runToFirstAnswer).toEqual([Number.NaN]);
});
