import { describe, expect, it } from 'vitest';
import { Ledger } from '../load/ledger.ts';
import type { RequestRecord } from '../load/record.ts';
import { picture } from './picture.ts';
import { report } from './report.ts';
import { isKept, type Observed, type Summary, summarise } from './summary.ts';
import type { Window } from './window.ts';

const record = (id: number, rest: Partial<RequestRecord> = {}): RequestRecord => ({
  id,
  kind: 'get',
  sentAt: 10_000 + id * 100,
  endedAt: 10_050 + id * 100,
  outcome: 'right',
  ...rest,
});
const kill: Window = { what: 'kill', node: 's1', from: 10_110, struckBy: 10_140, until: 12_000 };
const stop: Window = { what: 'stop', node: 's2', from: 20_000, struckBy: 20_900, until: 20_900 };
const records = [
  record(0),
  record(1, { kind: 'post', outcome: 'lost', why: 'status 502' }),
  record(2),
  record(3, { outcome: 'lost', why: 'status 503' }),
  record(15, { kind: 'sticky', repeated: 'ECONNRESET before a response' }),
  record(101, { kind: 'post' }),
];

function summaryOf(own: readonly RequestRecord[], observed: Partial<Observed>): Summary {
  const ledger = new Ledger();
  ledger.add(own);
  const nothing = { windows: [], failures: [], plainRuns: [], joins: [] };
  return summarise(ledger, { ...nothing, balancers: 2, lag: { p99: 2, max: 9 }, reloads: 0, ...observed });
}

it('counts by kind and by disturbance', () => {
  const summary = summaryOf(records, { windows: [kill, stop] });
  const nothing = { repeated: 0, lostIdempotent: 0, lostOther: 0 };
  expect(summary.kinds).toEqual([
    { ...nothing, kind: 'get', sent: 3, right: 2, lostIdempotent: 1 },
    { ...nothing, kind: 'sticky', sent: 1, right: 1, repeated: 1 },
    { ...nothing, kind: 'post', sent: 2, right: 1, lostOther: 1 },
  ]);
  expect(summary.disturbances).toEqual([
    { ...nothing, what: 'stop', count: 1, requests: 1 },
    { what: 'kill', count: 1, requests: 4, repeated: 1, lostIdempotent: 1, lostOther: 1 },
  ]);
});

it('counts what is excused for the kill that excuses it, and not for what went on meanwhile', () => {
  const join: Window = { ...kill, what: 'join' };
  const [joined, killed] = summaryOf(records, { windows: [join, kill] }).disturbances;
  expect(joined).toMatchObject({ what: 'join', lostIdempotent: 1, lostOther: 0 });
  expect(killed).toMatchObject({ what: 'kill', lostIdempotent: 1, lostOther: 1 });
});

it('finds the events that coincided with the slowest joins', () => {
  const join: Window = { ...stop, what: 'join', node: 's4', readyAt: 20_500 };
  const beside: Window = { ...kill, from: 21_000, until: 30_000 };
  const answers = [record(0, { node: 's4', endedAt: 21_400 })];
  const windows = [join, { ...join, node: 's5' }, stop, { ...stop, until: 20_400 }, beside];
  const { slowestJoins } = summaryOf(answers, { windows });
  expect(slowestJoins).toEqual([{ node: 's4', ms: 900, beside: [windows[1], stop, beside] }]);
});

describe('a promise is', () => {
  const post = records.filter(({ kind }) => kind === 'post');
  const crash: Window = { ...kill, what: 'crash haproxy', node: 'ha1' };
  const lost = records.filter(({ outcome }) => outcome === 'lost');

  it.each<[string, readonly RequestRecord[], Partial<Observed>, string]>([
    ['nothing is harmed', [record(0)], {}, 'all 1 requests succeeded.'],
    ['a kill excuses what is', post, { windows: [kill] }, 'only 1 of 2 requests failed, each during a kill.'],
    [
      'all balancers were down',
      lost,
      { windows: [crash, { ...crash, node: 'ha2' }] },
      'each during a kill; 1 of them while all balancers were down.',
    ],
    ['the only balancer was', lost, { windows: [crash], balancers: 1 }, 'while the only balancer was down.'],
    [
      'a template asked for a reload',
      [record(0)],
      { windows: [{ ...stop, what: 'reload' }], reloads: 1 },
      'all',
    ],
  ])('kept where %s', (_, own, observed, words) => {
    const summary = summaryOf(own, observed);
    expect(isKept(summary)).toBe(true);
    expect(report(summary)).toMatch(/\nKept: .*$/);
    expect(report(summary)).toContain(words);
  });

  it.each<[string, readonly RequestRecord[], Partial<Observed>, string]>([
    [
      'nothing excuses a loss',
      post,
      { windows: [{ ...kill, what: 'stop' }] },
      '#1 post, 50 ms, lost: status 502; during stop of s1; UNEXPECTED',
    ],
    ['another balancer was up', lost, { windows: [crash] }, 'BROKEN: 1 of 2 requests failed unexpectedly.'],
    [
      'no template asked for a reload',
      [record(0)],
      { reloads: 2 },
      'BROKEN: HAProxy was reloaded 2 times for 0 ',
    ],
    [
      'a node does not come',
      [],
      { failures: [{ what: 'join', why: 'Waited' }] },
      'BROKEN: join did not finish: Waited',
    ],
  ])('broken where %s', (_, own, observed, words) => {
    const summary = summaryOf(own, observed);
    expect(isKept(summary)).toBe(false);
    expect(report(summary)).toContain(words);
  });
});

it('draws every disturbance', () => {
  const svg = picture(records, [kill, stop], 'a title');
  expect(svg).toContain('<title>kill of s1</title>');
  expect(svg).toContain('<title>stop of s2</title>');
  expect(picture([], [], 'nothing')).not.toMatch(/NaN|Infinity/);
});
