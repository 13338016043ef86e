import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Answer,
  answered,
  asked,
  dueQuestions,
  isDrained,
  type Progress,
  questionEnded,
  requestsInFlight,
  waitFor,
} from './drain-progress.ts';

const fresh = { applied: false, idle: false };
const applied = { applied: true, idle: false };
const idle = { applied: true, idle: true };

describe('the questions that are due', () => {
  it.each<[string, Progress, { drain: string[]; idle: string[] }]>([
    ['none without a balancer', [], { drain: [], idle: [] }],
    [
      'drain for every balancer at first',
      [
        { node: 'a', ...fresh },
        { node: 'b', ...fresh },
      ],
      { drain: ['a', 'b'], idle: [] },
    ],
    [
      'the next one for each balancer',
      [
        { node: 'a', ...applied },
        { node: 'b', ...fresh },
      ],
      { drain: ['b'], idle: ['a'] },
    ],
    [
      'none for a balancer that has not answered yet',
      [
        { node: 'a', ...applied, asked: 'idle' },
        { node: 'b', ...fresh, asked: 'drain' },
      ],
      { drain: [], idle: [] },
    ],
    [
      'none for a balancer without requests',
      [
        { node: 'a', ...idle },
        { node: 'b', ...applied },
      ],
      { drain: [], idle: ['b'] },
    ],
  ])('%s', (_, progress, due) => {
    expect(dueQuestions(progress)).toEqual(due);
  });
});

describe('a balancer', () => {
  const asking: Progress = [{ node: 'a', ...fresh, asked: 'drain' }];

  it('gets the next query as soon as it answers yes', () => {
    const progress = answered(asking, 'a', { applied: true, inFlight: 3 });
    expect(progress).toEqual([{ node: 'a', ...applied, inFlight: 3 }]);
  });

  it('gets no further query if its first answer reports no requests', () => {
    expect(isDrained(answered(asking, 'a', { applied: true, inFlight: 0, idle: true }))).toBe(true);
  });

  it('that answers no is not queried again until the query has finished', () => {
    const progress = answered(asking, 'a', { applied: false, inFlight: 3 });
    expect(dueQuestions(progress).drain).toEqual([]);
    expect(dueQuestions(questionEnded(progress, 'drain', ['a'])).drain).toEqual(['a']);
  });

  it('that does not answer is queried again when the query has finished', () => {
    expect(dueQuestions(questionEnded(asking, 'drain', ['a'])).drain).toEqual(['a']);
  });

  it('that already has the next query is unaffected when the first one finishes', () => {
    const progress = asked(answered(asking, 'a', { applied: true, inFlight: 0 }), 'idle', ['a']);
    expect(questionEnded(progress, 'drain', ['a'])).toEqual(progress);
  });

  it('that left is not waited for', () => {
    expect(isDrained(waitFor(asking, []))).toBe(true);
  });

  it('that returns is queried from the start', () => {
    const gone = waitFor([{ node: 'a', ...applied }], []);
    expect(waitFor(gone, ['a'])).toEqual([{ node: 'a', ...fresh }]);
  });

  it('that is not awaited has no effect when it answers', () => {
    expect(answered(asking, 'z', { idle: true, inFlight: 0 })).toEqual(asking);
  });
});

it('requests are in flight until their balancer reports that it is idle', () => {
  const progress: Progress = [
    { node: 'a', ...applied, inFlight: 2 },
    { node: 'b', ...idle, inFlight: 0 },
    { node: 'c', ...fresh },
  ];
  expect(requestsInFlight(progress)).toEqual([
    { node: 'a', inFlight: 2 },
    { node: 'c', inFlight: 'unknown' },
  ]);
});

it('every drain completes once the balancers answer yes', () => {
  const node = fc.constantFrom('a', 'b', 'c');
  const answer: fc.Arbitrary<Answer> = fc.oneof(
    fc.record({ applied: fc.boolean(), inFlight: fc.nat(3) }),
    fc.record({ idle: fc.constant(false), inFlight: fc.nat(3) }),
  );
  const event = fc.oneof(
    fc.uniqueArray(node).map((nodes) => (progress: Progress) => waitFor(progress, nodes)),
    fc.tuple(node, answer).map(
      ([from, said]) =>
        (progress: Progress) =>
          answered(progress, from, said),
    ),
    fc.constantFrom('drain' as const, 'idle' as const).map((question) => (progress: Progress) => {
      const nodes = dueQuestions(progress)[question];
      return questionEnded(asked(progress, question, nodes), question, nodes);
    }),
  );
  fc.assert(
    fc.property(fc.array(event), (events) => {
      let progress = events.reduce((before, apply) => apply(before), waitFor([], ['a', 'b', 'c']));
      for (const { node } of progress) {
        progress = answered(progress, node, { applied: true, inFlight: 0 });
        progress = answered(progress, node, { idle: true, inFlight: 0 });
      }
      return isDrained(progress);
    }),
  );
});
