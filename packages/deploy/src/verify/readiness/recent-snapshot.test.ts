import { expect, it } from 'vitest';
import { CliError } from '../../model/errors.ts';
import { RecentSnapshot } from './recent-snapshot.ts';

/** @returns a check whose result is the number of its snapshot */
function open(container = {}) {
  let [reads, now] = [0, 0];
  const read = async () => ({ name: `${++reads}`, containers: [container] });
  const snapshot = new RecentSnapshot({ read, clock: { now: () => now } } as never);
  return (at: number, { bad = '', failing = '' } = {}) => {
    now = at;
    return snapshot.check(
      async ({ name }) =>
        name === failing ? Promise.reject(new CliError('ENGINE_FAILED', 'no such container')) : name,
      (name) => name === bad,
    );
  };
}

it('takes a new snapshot after 3 s, and before it reports a fault', async () => {
  const check = open();
  expect([await check(0), await check(2_999), await check(3_000)]).toEqual(['1', '1', '2']);
  expect(await check(3_000, { bad: '2' })).toBe('3');
  expect(await check(3_000, { failing: '3' })).toBe('4');
  await expect(check(6_000, { failing: '5' })).rejects.toThrow('no such container');
});

it.each([{ host: 'one' }, { role: 'balancer', state: 'restarting' }])(
  'never reuses one with %o',
  async (container) => {
    const check = open(container);
    expect([await check(0), await check(0)]).toEqual(['1', '2']);
  },
);
