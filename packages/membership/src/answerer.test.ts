import { once } from 'node:events';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Answerer } from './answerer.ts';
import { sealAsk } from './envelope.ts';
import { idleQuery } from './query.ts';

it.each([
  { limitMs: 200, reserveMs: 100 },
  { limitMs: 800, reserveMs: 250 },
  { limitMs: 2_000, reserveMs: 500 },
  { limitMs: 8_000, reserveMs: 2_000 },
])(
  'an answer at the deadline has $reserveMs of $limitMs ms left to travel',
  async ({ limitMs, reserveMs }) => {
    vi.useFakeTimers({ now: 0 });
    onTestFinished(() => void vi.useRealTimers());
    const answerer = new Answerer({ debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() });
    answerer.answer(idleQuery, async (_ask, { signal }) => {
      await once(signal, 'abort');
      return { idle: false, inFlight: 1 };
    });
    const Payload = sealAsk({ from: 's1', nonce: '1', limitMs, ask: { node: 's1', boot: '0123456789ab' } });
    const times: number[] = [];

    void answerer.deliver({ Name: idleQuery.name, Payload }, async () => void times.push(Date.now()));
    await vi.advanceTimersByTimeAsync(limitMs);

    expect(times).toEqual([limitMs - reserveMs]);
  },
);
