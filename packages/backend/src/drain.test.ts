import { steadyNow } from '@rollcall/handler';
import { describe, expect, it } from 'vitest';
import { type AskBalancers, Drain, type DrainParts } from './drain.ts';

type Script = (question: string, node: string, turn: number) => 'yes' | 'no' | 'silence' | 'failure';

/** The balancers answer from a script. `turn` counts how often one has received the query, starting at 1. */
function balancers(script: Script): { ask: AskBalancers; questions: string[] } {
  const questions: string[] = [];
  const ask: AskBalancers = async (question, nodes, { signal, onAnswer }) => {
    for (const node of nodes) {
      questions.push(`${question} ${node}`);
      const turn = questions.filter((each) => each === `${question} ${node}`).length;
      const reply = script(question, node, turn);
      if (reply === 'failure') throw new Error('the agent is away');
      if (reply === 'silence') {
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
        return;
      }
      const yes = reply === 'yes';
      const inFlight = yes ? 0 : 2;
      onAnswer(node, question === 'drain' ? { applied: yes, inFlight } : { idle: yes, inFlight });
    }
  };
  return { ask, questions };
}

function budget(): { signal: AbortSignal; deadline: number; end: () => void } {
  const controller = new AbortController();
  return { signal: controller.signal, deadline: steadyNow() + 60_000, end: () => controller.abort() };
}

/** @param refresh by default, the members do not change */
function drainOf(
  names: string[] | undefined,
  ask: AskBalancers,
  refresh: (drain: Drain) => Promise<void> = async () => undefined,
): { drain: Drain; warnings: object[] } {
  const warnings: object[] = [];
  const log = { info: () => undefined, warn: (details: object) => warnings.push(details) };
  const drain: Drain = new Drain(names, {
    ask,
    refresh: () => refresh(drain),
    log: log as unknown as DrainParts['log'],
    onProgress: () => undefined,
  });
  return { drain, warnings };
}

describe('a drain', () => {
  it('completes at once without a balancer', async () => {
    const { ask, questions } = balancers(() => 'yes');
    await drainOf([], ask).drain.run(budget());
    expect(questions).toEqual([]);
  });

  it('asks each balancer to drain the node, then whether no request is in flight', async () => {
    const { ask, questions } = balancers(() => 'yes');
    const { drain, warnings } = drainOf(['ha', 'hb'], ask);
    await drain.run(budget());
    expect(questions.sort()).toEqual(['drain ha', 'drain hb', 'idle ha', 'idle hb']);
    expect(warnings).toEqual([]);
    expect(drain.status.balancers).toEqual([
      { node: 'ha', applied: true, inFlight: 0 },
      { node: 'hb', applied: true, inFlight: 0 },
    ]);
  });

  it('repeats the query if a balancer could not drain the node or has requests, or if the local agent is down', async () => {
    const { ask, questions } = balancers((question, _, turn) => {
      if (turn > 2) return 'yes';
      return question === 'drain' && turn === 1 ? 'failure' : 'no';
    });
    const { drain } = drainOf(['ha'], ask);
    await drain.run(budget());
    expect(questions).toEqual(['drain ha', 'drain ha', 'drain ha', 'idle ha', 'idle ha', 'idle ha']);
  });

  it('does not delay other balancers for one that does not answer', async () => {
    let askedForIdle: (node: string) => void = () => undefined;
    const idle = new Promise<string>((resolve) => {
      askedForIdle = resolve;
    });
    const { ask } = balancers((question, node) => {
      if (question === 'drain' && node === 'hb') return 'silence';
      if (question === 'idle') askedForIdle(node);
      return 'yes';
    });
    const { drain, warnings } = drainOf(['ha', 'hb'], ask);
    const { end, ...rest } = budget();
    const done = drain.run(rest);
    expect(await idle).toBe('ha');
    end();
    await done;
    expect(warnings).toMatchObject([{ cut: [{ node: 'hb', inFlight: 'unknown' }] }]);
  });

  it('doubles the timeout, up to 8 s, until a slow balancer can answer within it', async () => {
    const timeouts: string[] = [];
    const ask: AskBalancers = async (question, _, { timeoutMs, onAnswer }) => {
      timeouts.push(`${question} ${timeoutMs}`);
      if (timeoutMs < 5_000) return;
      onAnswer('ha', question === 'drain' ? { applied: true, inFlight: 1 } : { idle: true, inFlight: 0 });
    };
    const { drain, warnings } = drainOf(['ha'], ask);
    await drain.run(budget());
    expect(timeouts).toEqual(['drain 1000', 'drain 2000', 'drain 4000', 'drain 8000', 'idle 8000']);
    expect(warnings).toEqual([]);
  });

  it('keeps the timeout for a balancer that rejects the query', async () => {
    const timeouts: number[] = [];
    const ask: AskBalancers = async (_question, _nodes, { timeoutMs, onAnswer, onRejection }) => {
      if (timeouts.push(timeoutMs) === 1) onRejection('ha', 'not now');
      else onAnswer('ha', { applied: true, inFlight: 0, idle: true });
    };
    await drainOf(['ha'], ask).drain.run(budget());
    expect(timeouts).toEqual([1_000, 1_000]);
  });

  it('waits until the balancers are known', async () => {
    const { ask, questions } = balancers(() => 'yes');
    const { drain, warnings } = drainOf(undefined, ask);
    const done = drain.run(budget());
    expect(drain.status.balancers).toEqual([]);
    drain.follow(['ha']);
    await done;
    expect(questions).toEqual(['drain ha', 'idle ha']);
    expect(warnings).toEqual([]);
  });

  it('warns that no balancer was queried if none is discovered in time', async () => {
    const { ask, questions } = balancers(() => 'yes');
    const { drain, warnings } = drainOf(undefined, ask);
    const { end, ...rest } = budget();
    const done = drain.run(rest);
    end();
    await done;
    expect(questions).toEqual([]);
    expect(warnings).toHaveLength(1);
  });

  it('no longer waits for a balancer that left', async () => {
    const { ask } = balancers((_, node) => (node === 'hb' ? 'silence' : 'yes'));
    const { drain, warnings } = drainOf(['ha', 'hb'], ask);
    const done = drain.run(budget());
    drain.follow(['ha']);
    await done;
    expect(warnings).toEqual([]);
  });

  it('refreshes the members when a balancer does not answer', async () => {
    const { ask, questions } = balancers(() => 'failure');
    const { drain } = drainOf(['ha'], ask, async (drain) => drain.follow([]));
    await drain.run(budget());
    expect(questions).toEqual(['drain ha']);
  });

  it('queries a balancer that joins during the drain', async () => {
    const { ask, questions } = balancers((_, node) => (node === 'ha' ? 'silence' : 'yes'));
    const { drain } = drainOf(['ha'], ask);
    const done = drain.run(budget());
    drain.follow(['hb']);
    await done;
    expect(questions).toEqual(['drain ha', 'drain hb', 'idle hb']);
  });

  it('queries a balancer that its first refresh finds, while it waits for the others', async () => {
    const { ask, questions } = balancers((_, node) => (node === 'ha' ? 'silence' : 'yes'));
    let seenNew: () => void = () => undefined;
    const seen = new Promise<void>((resolve) => {
      seenNew = resolve;
    });
    const { drain } = drainOf(['ha'], ask, async (drain) => {
      drain.follow(['ha', 'new']);
      seenNew();
    });
    const { end, ...rest } = budget();
    const done = drain.run(rest);
    await seen;
    end();
    await done;
    expect(questions).toContain('drain new');
  });

  it.each([
    ['no balancer', []],
    ['another one', ['ha']],
  ])('queries a balancer that only its last refresh finds, with %s before', async (_, known) => {
    const { ask, questions } = balancers(() => 'yes');
    let refreshes = 0;
    const { drain } = drainOf(known, ask, async (drain) => {
      refreshes += 1;
      if (refreshes > 1) drain.follow([...known, 'new']);
    });
    await drain.run(budget());
    expect(questions.slice(-2)).toEqual(['drain new', 'idle new']);
  });

  it('stops at the timeout when the members cannot be refreshed', async () => {
    const { ask } = balancers(() => 'yes');
    const { end, ...rest } = budget();
    const { drain, warnings } = drainOf(['ha'], ask, () => {
      end();
      return new Promise(() => undefined);
    });
    await drain.run(rest);
    expect(warnings).toEqual([]);
  });

  it('warns of the requests in flight when its budget is over', async () => {
    const { ask } = balancers((question) => (question === 'drain' ? 'yes' : 'silence'));
    const { drain, warnings } = drainOf(['ha'], ask);
    const { end, ...rest } = budget();
    const done = drain.run(rest);
    end();
    await done;
    expect(warnings).toMatchObject([{ cut: [{ node: 'ha', inFlight: 0 }] }]);
  });

  it('queries no balancer and logs a warning if the timeout is zero', async () => {
    const { ask, questions } = balancers(() => 'yes');
    const { drain, warnings } = drainOf(['ha'], ask);
    const { end, ...rest } = budget();
    end();
    await drain.run(rest);
    expect(questions).toEqual([]);
    expect(warnings).toHaveLength(1);
  });
});

describe('a canceled drain', () => {
  it.each(['idle', 'drain'])(
    'returns without a warning although a balancer leaves `%s` unanswered',
    async (silent) => {
      const { ask } = balancers((question) => (question === silent ? 'silence' : 'yes'));
      const { drain, warnings } = drainOf(['ha'], ask);
      const cancel = new AbortController();
      const done = drain.run({ ...budget(), canceled: cancel.signal });
      cancel.abort();
      await done;
      expect(warnings).toEqual([]);
    },
  );

  it('waits for the answer to a drain query that is under way, and sends no other', async () => {
    const events: string[] = [];
    const { drain } = drainOf(['ha'], async (question, nodes, { onAnswer }) => {
      events.push(`${question} ${nodes}`);
      await new Promise(setImmediate);
      events.push('answer');
      onAnswer('ha', { applied: true, inFlight: 1 });
    });
    const cancel = new AbortController();
    const done = drain.run({ ...budget(), canceled: cancel.signal });
    cancel.abort();
    drain.follow(['ha', 'new']);
    await done;
    expect(events).toEqual(['drain ha', 'answer']);
  });
});
