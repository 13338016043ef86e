import { expect, it } from 'vitest';
import { compileApp } from './compile.ts';

const compile = (own: object, keys: object = {}) =>
  compileApp({ name: 'shop', services: { report: { image: 'shop', ...keys, 'x-rollcall': own } } });
const schedule = '0 6 * * 1';

it("a job is a worker that drains for as long as a run may take, whatever it inherits from a server's keys", () => {
  const inherited = { expose: ['8000'], healthcheck: { test: ['CMD', 'false'] }, stop_grace_period: '20s' };
  const { app, problems } = compile({ schedule, timezone: 'Asia/Tokyo', timeout: '1H 30m' }, inherited);
  expect(problems).toEqual([]);
  expect(app?.services[0]?.spec.extras).not.toHaveProperty('healthcheck');
  expect(app?.services[0]?.spec.env).toEqual({
    ROLLCALL_PORT: 'none',
    ROLLCALL_SCHEDULE: schedule,
    ROLLCALL_SCHEDULE_TIMEZONE: 'Asia/Tokyo',
    ROLLCALL_SCHEDULE_TIMEOUT_SECONDS: '5400',
    ROLLCALL_DRAIN_SECONDS: '5400',
    ROLLCALL_STOP_SECONDS: '20',
  });
});

it.each([
  [
    { schedule: '0 25 * * *', timezone: 'UTC' },
    {},
    'schedule is not a cron expression: invalid value for hour',
  ],
  [{ schedule: '' }, {}, 'schedule is not a cron expression'],
  [{ schedule: [schedule] }, {}, 'schedule is not a cron expression'],
  [{ schedule, timezone: 'CEST' }, {}, 'timezone must be UTC or an IANA'],
  [{ schedule, timeout: 30 }, {}, 'timeout must be a duration'],
  [{ schedule, timeout: '25h' }, {}, 'timeout must be a duration'],
  [{ timeout: '1m' }, {}, 'timeout needs a schedule'],
  [{ schedule, route: '/' }, {}, 'route is not allowed with a schedule'],
  [{ schedule, port: 80 }, {}, 'port is not allowed with a schedule'],
  [{ schedule }, { scale: 2 }, 'report has 2 replicas'],
  [{}, { environment: { ROLLCALL_SCHEDULE: schedule } }, 'ROLLCALL_SCHEDULE is not allowed'],
])('rejects %j with %j', (own, keys, expected) => {
  const lines = compile(own, keys).problems.map(({ path, reason }) => `${path.at(-1)} ${reason}`);
  expect(lines).toEqual([expect.stringContaining(expected)]);
});
