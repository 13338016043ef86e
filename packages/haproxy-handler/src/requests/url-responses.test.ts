import fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { parseNoticeLine } from './notice-line.ts';
import { readLogLine } from './request-source.ts';
import { UrlResponseCounter } from './url-responses.ts';

const ended = (path: string, status = 200, end = '----', ms = 1) =>
  `10.0.0.1 GET ${path}: ${status} from web/s1 after ${ms} ms, 9 bytes, ${end}`;
const times = (count: number, line: string) => Array<string>(count).fill(line);

function counted(...lines: string[]) {
  const counter = new UrlResponseCounter();
  for (const line of lines) readLogLine(line, counter);
  return counter.list();
}

it.each([
  [200, 'SD--', { responses: 1, truncated: 1 }],
  [200, 'CD--', { responses: 1 }],
  [101, 'SD--', { responses: 1 }],
  [502, 'CL--', { responses: 1, errors: 1 }],
  [400, '----', { responses: 1, rejected: 1 }],
  [410, '----', { responses: 1 }],
  [400, 'CD--', {}],
  [503, 'CC--', {}],
])('counts %i with the termination state %s as %j', (status, end, total) => {
  expect(counted(ended('/', status, end))[0]?.total).toEqual(total);
});

it('counts a request as waiting until it is over', () => {
  const lines = [...times(2, 'delayed s1 GET /'), 'unfinished s1 GET /', ended('/', 200, '----', 3_000)];
  expect(counted(...lines)).toMatchObject([{ waiting: 1, total: { responses: 1, slow: 1, unfinished: 1 } }]);
});

it('old errors are not recent, and a request that moved to another node does not wait forever', () => {
  const [counts] = counted('delayed s1 GET /', ended('/', 500), ...times(109, ended('/')));
  expect([counts?.total, counts?.recent, counts?.waiting]).toEqual([
    { responses: 110, errors: 1 },
    { responses: 60 },
    0,
  ]);
});

it('a flood of long URLs takes little memory, and does not displace a busy one', () => {
  const flood = Array.from({ length: 5_000 }, (_, index) => ended(`/${index}${'x'.repeat(2_000)}`, 404));
  const list = counted(...times(3, ended('/')), ...flood);
  expect(JSON.stringify(list).length).toBeLessThan(40_000);
  expect(list.find(({ url }) => url === 'GET /')?.total).toEqual({ responses: 3 });
});

it('a notice is read whatever its path is, and no other line is one', () => {
  const events = fc.constantFrom('delayed', 'unfinished', 'abandoned', 'abandoned-late', '404');
  fc.assert(
    fc.property(events, fc.stringMatching(/^\/[!-~]*$/), (event, path) => {
      expect(parseNoticeLine(`${event} s1 GET ${path}`)).toEqual({ event, node: 's1', method: 'GET', path });
      expect(parseNoticeLine(ended(path))).toBeUndefined();
    }),
  );
  expect(counted('Server web/s1 is DOWN', '- <NOSRV> <BADREQ> <BADREQ>')).toEqual([]);
});

it('requests that their clients abandon become unfinished, unless the URL responds in time', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const counter = new UrlResponseCounter();
  for (const path of ['/hung', '/hung', '/cold']) {
    const lines = [`delayed s1 GET ${path}`, `abandoned s1 GET ${path}`, ended(path, 400, 'CH--', 3_000)];
    for (const line of lines) readLogLine(line, counter);
  }
  expect(counter.list().map(({ waiting }) => waiting)).toEqual([2, 1]);
  readLogLine(ended('/cold', 200), counter);
  vi.advanceTimersByTime(13_000);
  expect(counter.list().map(({ waiting, total }) => ({ waiting, ...total }))).toEqual([
    { waiting: 0, slow: 2, unfinished: 2 },
    { waiting: 0, slow: 1, responses: 1 },
  ]);
});

it.each([
  ['with', [ended('/', 400, 'CH--', 20_000)]],
  ['without', []],
])('an abandoned request stops waiting once, %s a log line that names its node', (_, logged) => {
  const delayed = times(2, 'delayed s1 GET /');
  expect(counted(...delayed, 'abandoned-late s1 GET /', ...logged)).toMatchObject([{ waiting: 1 }]);
  expect(counted(...delayed, 'abandoned s1 GET /', ...logged, ended('/'))).toMatchObject([{ waiting: 1 }]);
});
