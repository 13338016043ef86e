import { expect, it } from 'vitest';
import { type JoinLogs, type LogLine, stagesOf } from './stages.ts';

const at = (ms: number, rest: LogLine): LogLine => ({ ...rest, time: new Date(ms).toISOString() });
const read = (ms: number, event: string) => at(ms, { msg: 'membership', event, member: 's3' });
const did = (ms: number, event: string) => at(ms, { msg: `s3 ${event}`, event, member: 's3' });

const soon = [read(1_545, 'joined'), did(1_546, 'joined'), did(1_550, 'ready'), did(1_560, 'applied')];
const later = [read(1_545, 'joined'), read(1_600, 'changed'), did(1_610, 'ready'), did(1_640, 'applied')];
const logs: JoinLogs = {
  join: { what: 'join', node: 's3', from: 1_000, struckBy: 2_000, until: 2_000, readyAt: 1_500 },
  startedAt: 1_100,
  log: [
    at(1_400, { msg: 'started' }),
    at(1_520, { msg: 'connected to the Serf agent' }),
    at(1_540, { msg: 'joined the cluster' }),
    at(9_000, { msg: 'connected to the Serf agent' }),
  ],
  balancerLogs: [later, soon],
};
const first = { firstSent: 1_590, firstEnd: 1_600, lastSent: 9_000 };

const stagesWith = (given: Partial<JoinLogs>, seen = first) => {
  const { untilReady, sinceReady, ...rest } = stagesOf([{ ...logs, ...given }], new Map([['s3', seen]]));
  const ms = (stages: typeof untilReady) => stages.map(({ took }) => took.median);
  return {
    ...rest,
    untilReady: ms(untilReady),
    sinceReady: ms(sinceReady),
    shares: untilReady.map(({ share }) => share),
  };
};

it('tracks a node to its first balancer, its last balancer and its first response', () => {
  expect(stagesWith({})).toMatchObject({
    untilReady: [100, 300, 100],
    shares: [0.2, 0.6, 0.2],
    sinceReady: [20, 20, 5, 5, 10, 30, 10],
    readyToFirstRequest: { count: 1, median: 90 },
    readyToAppliedByAll: { count: 1, median: 140 },
  });
});

it('takes the reading that showed it ready, not one before', () => {
  expect(stagesWith({ balancerLogs: [later] }, { ...first, firstEnd: 1_700 }).sinceReady[2]).toBe(60);
});

it('times the response to a queued request from when HAProxy had the server', () => {
  expect(stagesWith({}, { ...first, firstSent: 1_200 }).sinceReady.slice(-2)).toEqual([0, 40]);
});

it('gives no time to what was done before the stage that it is counted for', () => {
  expect(stagesWith({ join: { ...logs.join, readyAt: 1_542 } }).sinceReady.slice(0, 3)).toEqual([0, 0, 3]);
});

it('does not guess where a line is missing', () => {
  const none = { count: 0 };
  expect(stagesWith({ log: [] }).readyToFirstRequest).toMatchObject(none);
  expect(stagesWith({ balancerLogs: [soon, []] }).readyToFirstRequest).toMatchObject(none);
  expect(stagesOf([logs], new Map()).readyToFirstRequest).toMatchObject(none);
});
