import { setTimeout as pause } from 'node:timers/promises';
import { type Answer, until } from '@rollcall/testkit';
import { onTestFinished } from 'vitest';

type Send = () => Promise<Pick<Answer, 'status' | 'text'>>;

/** Sends one request after the other until `end()` or the end of the test, and counts every outcome. */
export class Load {
  #isOver = false;
  readonly #counts = new Map<string, number>();
  readonly #running: Promise<void>;

  constructor(send: Send, { pauseMs = 20 } = {}) {
    this.#running = this.#run(send, pauseMs);
    onTestFinished(async () => {
      await this.end();
    });
  }

  async untilOutcome(outcome: string): Promise<void> {
    await until(`the outcome ${outcome}`, () => [...this.#counts.keys()], {
      accept: (outcomes) => outcomes.includes(outcome),
    });
  }

  /** @returns how often each outcome occurred: `200 s1`, only the status if no app responded, or an error's message */
  async end(): Promise<Record<string, number>> {
    this.#isOver = true;
    await this.#running;
    return Object.fromEntries(this.#counts);
  }

  async #run(send: Send, pauseMs: number): Promise<void> {
    while (!this.#isOver) {
      const outcome = await outcomeOf(send).catch((error: Error) => error.message);
      this.#counts.set(outcome, (this.#counts.get(outcome) ?? 0) + 1);
      await pause(pauseMs);
    }
  }
}

async function outcomeOf(send: Send): Promise<string> {
  const { status, text } = await send();
  return status === 200 ? `200 ${JSON.parse(text()).host}` : String(status);
}
