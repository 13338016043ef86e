import { expect, it } from 'vitest';
import { healthProbe } from './health-command.ts';

const signal = new AbortController().signal;
const passed = { passed: true };

/** Creates a probe whose command returns `results` in order. It must not run more often than that. */
function probeOf(results: boolean[], settings = {}) {
  const health = { command: ['check'], intervalMs: 0, timeoutMs: 1_000, retries: 3, ...settings };
  return healthProbe(health, async () => {
    const isWell = results.shift();
    if (isWell === undefined) throw new Error('asked too often');
    if (!isWell) throw Object.assign(new Error('failed'), { stdout: 'no database\n', code: 1 });
  });
}

it('reports the result of the command', async () => {
  expect(await probeOf([true])(signal)).toEqual(passed);
  expect(await probeOf([false])(signal)).toMatchObject({
    passed: false,
    problem: "the image's HEALTHCHECK failed: no database",
  });
});

it('takes a ready app out only after as many failures as the image allows', async () => {
  const probe = probeOf([true, false, false, true, false, false, false]);
  const results = [];
  for (let time = 0; time < 7; time += 1) results.push((await probe(signal)).passed);
  expect(results).toEqual([true, true, true, true, true, true, false]);
});

it('runs the command no more often than the image specifies', async () => {
  const probe = probeOf([true], { intervalMs: 60_000 });
  expect([await probe(signal), await probe(signal)]).toEqual([passed, passed]);
});

it('does not apply an earlier pass to an app that has restarted', async () => {
  const probe = probeOf([true, false], { intervalMs: 60_000 });
  expect(await probe(signal, { isReady: false })).toEqual(passed);
  expect(await probe(signal, { isReady: true })).toEqual(passed);
  expect(await probe(signal, { isReady: false })).toMatchObject({ passed: false });
});
