import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type DirectoryFacts, parseStatus } from './status.ts';

// Lines of s6-svstat 2.13.1; the label is 2026-11-22T19:46:41.185Z.
const SINCE = '@400000006b0346c60b06e040';
const since = Date.UTC(2026, 10, 22, 19, 46, 41, 185);
const parse = (line: string, facts: Partial<DirectoryFacts> = {}) =>
  parseStatus('app', `${line} ${SINCE}\n`, { notifies: true, backsOff: false, ...facts });

describe('the status of a service', () => {
  it('is up, and ready once it has reported that', () => {
    expect(parse('true true true true 25 -1 NA')).toMatchObject({
      up: true,
      ready: true,
      held: false,
      pid: 25,
    });
    expect(parse('true false true true 25 -1 NA')).toMatchObject({ up: true, ready: false });
  });

  it('is ready as soon as it is up when it has no readiness', () => {
    expect(parse('true false true true 25 -1 NA', { notifies: false })).toMatchObject({
      up: true,
      ready: true,
    });
  });

  it('is down, with its exit status', () => {
    expect(parse('false true true true -1 3 NA')).toEqual({
      name: 'app',
      up: false,
      ready: false,
      held: false,
      since,
      ended: { exitCode: 3 },
    });
    expect(parse('false false true true -1 -1 SIGKILL')).toMatchObject({ ended: { signal: 'SIGKILL' } });
  });

  it('is backing off while it is down after too many deaths', () => {
    const backsOff = true;
    expect(parse('false false false true -1 3 NA', { backsOff }).held).toBe(true);
    expect(parse('false false true true -1 3 NA', { backsOff }).held).toBe(false);
    expect(parse('true false true true 25 -1 NA', { backsOff }).held).toBe(false);
  });

  it('is not backing off when it was stopped', () => {
    expect(parse('false false false true -1 0 NA').held).toBe(false);
    expect(parse('false false false false -1 3 NA', { backsOff: true }).held).toBe(false);
  });
});

it('parses the time and the process ID or exit status from any line of s6-svstat', () => {
  const label = (ms: number) => {
    const seconds = 2n ** 62n + 37n + BigInt(Math.floor(ms / 1000));
    return `@${seconds.toString(16)}${((ms % 1000) * 1e6).toString(16).padStart(8, '0')}`;
  };
  expect(label(since).slice(0, 17)).toBe(SINCE.slice(0, 17));
  const states = fc.oneof(
    fc
      .integer({ min: 1, max: 2 ** 22 })
      .map((pid) => ({ line: `true true true true ${pid} -1 NA`, expected: { up: true, ready: true, pid } })),
    fc.nat(255).map((exitCode) => ({
      line: `false false true true -1 ${exitCode} NA`,
      expected: { ended: { exitCode } },
    })),
    fc
      .constantFrom('SIGKILL', 'SIGTERM', 'SIGSEGV')
      .map((signal) => ({ line: `false false true true -1 -1 ${signal}`, expected: { ended: { signal } } })),
  );
  fc.assert(
    fc.property(states, fc.integer({ min: 0, max: Date.UTC(2200) }), ({ line, expected }, ms) => {
      const status = parseStatus('app', `${line} ${label(ms)}\n`, { notifies: true, backsOff: false });
      expect(status).toEqual({ name: 'app', up: false, ready: false, held: false, since: ms, ...expected });
    }),
  );
});
