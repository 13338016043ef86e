import { appendFile, mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { fileName, HOUR_MS, MINUTE_MS } from './format.ts';
import { byStep, historyOf, periodOf } from './history.ts';
import { PathTotals } from './paths.ts';
import { StatsStore } from './store.ts';
import { notable, Total } from './total.ts';

const START = Date.UTC(2026, 2, 1);
const hosts = [{ host: '', weight: 1, cpu: 10, memory: 20, disk: 30 }];
const minute = (index: number, requests: number, more = {}) =>
  new Total()
    .add({ hosts, services: [{ service: 'web', errors: 1, durations: [[12, requests]] }], ...more })
    .sample(START + index * MINUTE_MS);

async function open() {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-stats-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [one, other] = [new StatsStore(directory, 'one'), new StatsStore(directory, 'other')] as const;
  const requests = async (now: number, until = now) => {
    const period = periodOf(new URLSearchParams(`since=${START}&until=${until}`), now);
    return historyOf(await byStep(one.read(period.since, period.until), period), period).services[0]
      ?.requests;
  };
  return { directory, one, other, requests };
}

it('adds up two balancers, tells a gap from no traffic, and skips any damage', async () => {
  const { directory, one, other, requests } = await open();
  await one.append(minute(0, 5));
  const line = JSON.stringify(minute(1, 1000));
  const damage = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.json(),
    fc.nat(line.length - 1).map((end) => line.slice(0, end)),
  );
  for (const text of fc.sample(damage, 100))
    await appendFile(join(directory, fileName(START, 'minutes')), `\n${text}`);
  await other.append(minute(0, 7));
  await one.append(minute(2, 0, { services: [] }));
  expect(await requests(START + 3 * MINUTE_MS)).toEqual([12, null, 0]);
});

it('keeps the counts when two balancers compact at once, and deletes them after 30 days', async () => {
  const { directory, one, other, requests } = await open();
  for (let index = 0; index < 90; index++) await one.append(minute(index, 2));
  const later = START + 51 * HOUR_MS;
  await Promise.allSettled([one.compact(later), other.compact(later)]);
  await one.compact(later);
  expect(await requests(later, START + 2 * HOUR_MS)).toEqual([120, 60]);
  expect(await readdir(directory)).toHaveLength(2);
  await appendFile(join(directory, 'app.json'), '{}');
  await one.compact(START + 31 * 24 * HOUR_MS);
  expect(await readdir(directory)).toEqual(['app.json']);
});

it('bounds the file of a large app, without losing a minute', async () => {
  const { directory, one, requests } = await open();
  const durations = Array.from({ length: 150 }, (_, index) => [Math.round(20 * 1.06 ** index), 1]);
  const services = Array.from({ length: 30 }, (_, index) => ({
    service: `web${99 - index}`,
    errors: 0,
    durations,
  }));
  const nodes = Array.from({ length: 500 }, (_, index) => ({
    node: `s${index}`,
    service: 'web',
    weight: 1,
    cpu: 1,
    memory: 1,
  }));
  for (let index = 0; index < 60; index++) await one.append(minute(index, 0, { nodes, services }));
  expect((await stat(join(directory, fileName(START, 'minutes')))).size).toBeLessThan(600_000);
  expect(await requests(START + HOUR_MS)).toEqual(Array(60).fill(150));
});

it("finds a slow page among a crawler's endless URLs, without its IDs and query", () => {
  const paths = new PathTotals();
  const add = (path: string, ms: number) =>
    paths.addRequest({
      client: '',
      backend: 'web',
      node: '',
      method: 'GET',
      status: 200,
      bytes: 0,
      path,
      ms,
    });
  for (let index = 0; index < 20_000; index++) {
    add(`/page-${index}`, 150);
    if (index % 1000 === 0) add(`/orders/${index}/reset/4f2a9c1e4f2a9c1e/a@shop.test?token=secret`, 900);
  }
  expect(paths.top('totalMs', 1)).toMatchObject([{ path: '/orders/:id/reset/:id/:id', slow: 20 }]);
  expect(paths.top('totalMs', 20_000).length).toBeLessThanOrEqual(400);
});

it("does not let a job's runs hide a deploy", () => {
  const events = Array.from({ length: 100 }, (_, at) => ({
    at,
    kind: at === 0 ? 'deploy' : 'job',
    text: '',
  }));
  expect(notable(events, 3).map(({ at }) => at)).toEqual([0, 98, 99]);
});

it('makes a bounded period of any query', () => {
  const value = fc.oneof(
    fc.string(),
    fc.double().map(String),
    fc.nat(40 * 24 * 3600).map((ago) => `${START - ago * 1000}`),
  );
  fc.assert(
    fc.property(fc.record({ since: value, until: value, points: value }), (query) => {
      const { since, until, stepMs } = periodOf(new URLSearchParams(query), START);
      expect((until - since) / stepMs).toSatisfy((steps: number) => steps >= 0 && steps <= 3000);
    }),
  );
});
