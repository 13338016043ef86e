import { connect } from '@rollcall/drivers';
import { rollcall } from '../src/cli.ts';

export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A running command at a terminal. */
export class Terminal {
  readonly outcome: Promise<Outcome>;
  readonly #interrupt = new AbortController();
  #stdout = '';
  #stderr = '';

  constructor(words: readonly string[], host: { readonly imageSources?: string } = {}) {
    const running = rollcall(words, {
      ...host,
      stdout: { write: (text) => (this.#stdout += String(text)) },
      stderr: { write: (text) => (this.#stderr += String(text)) },
      signal: this.#interrupt.signal,
      connect: () => connect(),
    });
    this.outcome = running.then((code) => ({ code, stdout: this.#stdout, stderr: this.#stderr }));
  }

  /** The output so far, with errors and progress. */
  get text(): string {
    return this.#stdout + this.#stderr;
  }

  /** Ctrl-C. */
  interrupt(): void {
    this.#interrupt.abort();
  }
}

/** Runs `rollcall` to its end. */
export async function run(...words: string[]): Promise<Outcome> {
  return await new Terminal(words).outcome;
}

/**
 * Runs `rollcall` and expects it to succeed.
 *
 * @returns what it printed as its result
 */
export async function succeed(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...words);
  if (code === 0) return stdout;
  throw new Error(`rollcall ${words.join(' ')} ended with ${code}:\n${stdout}${stderr}`);
}
