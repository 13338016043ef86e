import { describe, expect, it } from 'vitest';
import { type CpuProfile, type Frame, type Stack, stacksOf } from './cpu-profile.ts';
import { profileTables } from './tables.ts';
import { BEFORE, functionOf, isWaiting, whereOf } from './where.ts';

const OURS = 'file:///opt/rollcall/node_modules/@rollcall';
const ROLE = 'file:///opt/rollcall/role/index.js';
const LOADER = 'node:internal/modules/esm/loader';
const REALM = 'node:internal/bootstrap/realm';

/** Innermost first, as `function@url`, above the root. */
const stack = (...calls: string[]): Frame[] =>
  [...calls, '(root)@'].map((call) => {
    const [functionName = '', ...url] = call.split('@');
    return { functionName, url: url.join('@'), lineNumber: 41 };
  });

describe('the stacks of a profile', () => {
  // main calls work; the samples are taken at 1010, 1020, 1040 and 1050 µs.
  const frame = (functionName: string) => ({ functionName, url: '', lineNumber: 0 });
  const profile: CpuProfile = {
    nodes: [
      { id: 1, callFrame: frame('(root)'), children: [2, 4] },
      { id: 2, callFrame: frame('main'), children: [3] },
      { id: 3, callFrame: frame('work') },
      { id: 4, callFrame: frame('(idle)') },
    ],
    startTime: 1_000,
    samples: [2, 3, 4, 3],
    timeDeltas: [10, 10, 20, 10],
  };
  const named = (given: CpuProfile, ...spans: { from: number; to: number }[]) =>
    stacksOf(given, spans).map(({ frames, us }) => [frames.map((each) => each.functionName).join(' < '), us]);

  it('last from their sample to the next one', () => {
    expect(named(profile, { from: 0, to: 2_000 })).toEqual([
      ['main < (root)', 10],
      ['work < main < (root)', 20],
      ['(idle) < (root)', 10],
    ]);
  });

  it('count only as far as they lie within the spans', () => {
    expect(named(profile, { from: 0, to: 1_015 }, { from: 1_030, to: 1_045 }).map(([, us]) => us)).toEqual([
      5, 10, 5,
    ]);
    expect(named(profile, { from: 0, to: 1_000 })).toEqual([]);
  });

  it('take no time from a clock of samples that goes back', () => {
    const back = { ...profile, timeDeltas: [10, 10, -5, 10] };
    expect(named(back, { from: 0, to: 2_000 }).map(([, us]) => us)).toEqual([10, 10]);
  });
});

describe('where the time goes', () => {
  it.each([
    ['@rollcall/membership', stack(`read@${OURS}/membership/dist/index.js`)],
    // Time that Node.js spends on behalf of a package counts towards that package.
    [
      '@rollcall/handler',
      stack('open@', 'readFileSync@node:fs', `read@${OURS}/handler/dist/run.js`, `load@${LOADER}`),
    ],
    ['the role', stack(`plan@${ROLE}`)],
    ['the benchmark', stack('show@file:///bench/driver.mjs')],
    // Also where a package waits for what it loads.
    ['node: loading our modules', stack('compile@', `load@${LOADER}`, `run@${OURS}/handler/dist/main.js`)],
    [
      'node: loading those of its modules that ours import',
      stack('@node:http', `compileForInternalLoader@${REALM}`, `load@${LOADER}`),
    ],
    [
      'node: starting itself',
      stack('@node:buffer', `compileForInternalLoader@${REALM}`, '@node:internal/bootstrap/node'),
    ],
    [
      'node: starting itself',
      stack('patchProcessObject@node:internal/process/pre_execution', '@node:internal/main/run_main_module'),
    ],
    ['node: other', stack('onread@node:net')],
    ['garbage collector', stack('(garbage collector)@')],
    ['node: before it can be profiled', [BEFORE]],
    ['V8 and native code', stack('(program)@')],
  ])('is %s', (where, frames) => {
    expect(whereOf(frames)).toBe(where);
  });

  it('is waiting, or work', () => {
    expect([isWaiting(stack('(idle)@')), isWaiting(stack('(program)@'))]).toEqual([true, false]);
  });

  it.each([
    ['plan (the role)', stack(`plan@${ROLE}`)],
    ['connect (node:net)', stack('connect@node:net')],
    ['open (V8)', stack('open@')],
    ['callback in plan (the role)', stack(`@${ROLE}`, 'map@', `plan@${ROLE}`)],
    ['line 42 (node:net)', stack('@node:net', `plan@${ROLE}`)],
    ['top level (node:net)', [{ functionName: '', url: 'node:net', lineNumber: 0 }]],
    [undefined, stack('(idle)@')],
    [undefined, [BEFORE]],
  ])('is the function %s', (name, frames) => {
    expect(functionOf(frames)).toBe(name);
  });
});

it('shows kinds side by side, and functions without what is none', () => {
  const of = (call: string, us: number): Stack => ({ frames: stack(call), us });
  const [collecting, planning] = ['(garbage collector)@', `plan@${ROLE}`];
  const kinds = [
    { name: 'join', times: 2, stacks: [of(planning, 4_000)] },
    { name: 'leave', times: 1, stacks: [of(planning, 10_000), of(collecting, 6_000)] },
  ];
  const [where, functions] = profileTables({ title: 'Change', kinds, note: '' });
  expect(where?.columns).toEqual(['where', 'join, ms', 'leave, ms', 'share']);
  expect(where?.rows).toEqual([
    ['the role', 2, 10, '70.0 %'],
    ['garbage collector', 0, 6, '30.0 %'],
    ['all', 2, 16, '100.0 %'],
  ]);
  expect(functions?.rows).toEqual([['plan (the role)', 2, 10, '70.0 %']]);
});
