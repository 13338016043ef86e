import type { Output } from '../host.ts';
import { paintFor } from './text.ts';

const NAME_WIDTH = 8;
/** Clears the line and moves the cursor to its start (ECMA-48: CR and EL). */
const CLEAR_LINE = '\r\u001b[2K';

/** Clears the last line of a terminal. */
export function clearLine(output: Output): void {
  if (output.isTTY) output.write(CLEAR_LINE);
}

/** Reports progress: a line for each thing done, and one that changes for what is awaited. */
export class Progress {
  readonly #output: Output;
  readonly #startedAt = performance.now();
  #awaited = '';

  constructor(output: Output) {
    this.#output = output;
  }

  /** Something is done for a node. */
  done(node: string, what: string): void {
    this.note(`${node.padEnd(NAME_WIDTH)}  ${what}`);
  }

  note(what: string): void {
    const paint = paintFor(this.#output);
    const seconds = ((performance.now() - this.#startedAt) / 1000).toFixed(1);
    this.end();
    this.#output.write(`  ${what}  ${paint('gray', `${seconds} s`)}\n`);
  }

  /** Writes whole lines as they are. */
  print(text: string): void {
    this.end();
    this.#output.write(text);
  }

  /** What is awaited now: shown on a terminal until something else happens, elsewhere written once. */
  waiting(what: string): void {
    if (this.#output.isTTY) {
      const seconds = Math.floor((performance.now() - this.#startedAt) / 1000);
      const line = `  waiting for ${what} … ${seconds} s`;
      this.#output.write(`${CLEAR_LINE}${line.slice(0, (this.#output.columns || 80) - 1)}`);
    } else if (what !== this.#awaited) {
      this.#output.write(`  waiting for ${what}\n`);
    }
    this.#awaited = what;
  }

  /** Nothing is awaited any more. */
  end(): void {
    if (this.#awaited !== '') clearLine(this.#output);
    this.#awaited = '';
  }
}
