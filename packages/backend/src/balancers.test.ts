import type { AskOptions, Member, Queries } from '@rollcall/membership';
import { expect, it } from 'vitest';
import { askBalancers, liveBalancers } from './balancers.ts';

const member = (name: string, role: string, status: Member['status'] = 'alive'): Member => ({
  name,
  address: '10.0.0.1',
  status,
  tags: { role, boot: 'b1' },
});
const self = member('s1', 'backend');

it.each<[string, string[] | undefined, Member[], string[] | undefined]>([
  [
    'knows the balancers that are alive',
    [],
    [self, member('ha', 'balancer'), member('ha2', 'balancer')],
    ['ha', 'ha2'],
  ],
  ['forgets one that failed', ['ha'], [self, member('ha', 'balancer', 'failed')], []],
  ['forgets one that is leaving', ['ha'], [self, member('ha', 'balancer', 'leaving')], []],
  ['forgets one that the others do not know', ['ha'], [self, member('s2', 'backend')], []],
  ['forgets a name that is something else now', ['ha'], [self, member('ha', 'backend')], []],
  ['keeps all while its own agent is alone', ['ha'], [self], ['ha']],
  ['keeps all while its own agent is away', ['ha'], [], ['ha']],
  ['knows that there is none in a cluster without one', undefined, [self, member('s2', 'backend')], []],
  ['does not know any yet while its own agent is alone', undefined, [self], undefined],
])('a backend %s', (_, known, members, expected) => {
  expect(liveBalancers(known, { members }, 's1')).toEqual(expected);
});

it('a backend does not treat a rejected member as a balancer', () => {
  const refused: Member = { name: 'ha', address: '10.0.0.2', status: 'alive', refused: 'no role' };
  expect(liveBalancers([], { members: [self, refused] }, 's1')).toEqual([]);
});

type Reply = { answer: object } | { refused: string } | undefined;

/** The nodes reply in turn, and `asked` records the queries. */
function nodesThatReply(replies: Record<string, Reply>): { queries: Queries; asked: unknown[] } {
  const asked: unknown[] = [];
  const ask = async (query: { name: string }, payload: unknown, options: AskOptions<object>) => {
    const nodes = options.nodes ?? [];
    asked.push({ query: query.name, payload, nodes });
    const answers = new Map<string, object>();
    const refused = new Map<string, string>();
    for (const node of nodes) {
      const reply = replies[node];
      if (reply && 'refused' in reply) refused.set(node, reply.refused);
      if (reply && 'answer' in reply) {
        answers.set(node, reply.answer);
        // The last answer completes the query, without a call of `until`.
        if (answers.size < nodes.length) options.until?.(answers);
      }
    }
    return { answers, refused, missing: nodes.filter((node) => !replies[node]) };
  };
  return { queries: { ask, answer: () => undefined } as unknown as Queries, asked };
}

async function askAll(question: 'drain' | 'idle', replies: Record<string, Reply>) {
  const { queries, asked } = nodesThatReply(replies);
  const replied: unknown[] = [];
  await askBalancers(queries, { name: 's1', boot: 'b00t' })(question, Object.keys(replies), {
    timeoutMs: 1_000,
    signal: new AbortController().signal,
    onAnswer: (node, answer) => replied.push([node, answer]),
    onRejection: (node, reason) => replied.push([node, reason]),
  });
  return { asked, replied };
}

it('a query names the node and its instance', async () => {
  const { asked } = await askAll('idle', { ha: undefined });
  expect(asked).toEqual([{ query: 'idle', payload: { node: 's1.b00t', boot: 'b00t' }, nodes: ['ha'] }]);
});

it('each answer and rejection is passed on once', async () => {
  const answer = { applied: true, inFlight: 2 };
  const { replied } = await askAll('drain', {
    ha: { answer },
    hb: undefined,
    hc: { answer },
    hd: { refused: 'busy' },
  });
  expect(replied).toEqual([
    ['ha', answer],
    ['hc', answer],
    ['hd', 'busy'],
  ]);
});

it('the answer that completes a query is passed on', async () => {
  const answer = { idle: true, inFlight: 0 };
  expect((await askAll('idle', { ha: { answer } })).replied).toEqual([['ha', answer]]);
});

it('there are no more names in a query than fit', async () => {
  const names = Array.from({ length: 20 }, (_, index) => `balancer-${index}`);
  const { asked } = await askAll('drain', Object.fromEntries(names.map((name) => [name, undefined])));
  expect(asked.map((query) => (query as { nodes: string[] }).nodes.length)).toEqual([8, 8, 4]);
});
