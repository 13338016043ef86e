import type { Progress } from '../model/progress.ts';
import { unmarked } from '../model/verbatim.ts';
import type { Output } from './stream.ts';
import { asTyped, createPaint } from './text.ts';

const NAME_WIDTH = 8;
/** Clears the line and moves the cursor to its start (ECMA-48: CR and EL). */
const CLEAR_LINE = '\r\u001b[2K';

/** Clears the last line of a terminal. */
export function clearLine(output: Output): void {
  if (output.isTTY) output.write(CLEAR_LINE);
}

/** Prints one line for each completed action. On a terminal, the current wait is a single line that updates in place. */
export class TerminalProgress implements Progress {
  readonly #output: Output;
  readonly #rewrite: (text: string) => string;
  readonly #startedAt = performance.now();
  /** Concurrent waits, such as transfers to several hosts, report in turns. */
  readonly #awaited = new Set<string>();

  /** @param rewrite completes the commands that a warning suggests */
  constructor(output: Output, rewrite: (text: string) => string = asTyped) {
    this.#output = output;
    this.#rewrite = rewrite;
  }

  done(node: string, what: string): void {
    this.note(`${node.padEnd(NAME_WIDTH)}  ${what}`);
  }

  note(what: string): void {
    const paint = createPaint(this.#output);
    const seconds = ((performance.now() - this.#startedAt) / 1000).toFixed(1);
    this.end();
    this.#output.write(`  ${unmarked(what)}  ${paint('gray', `${seconds} s`)}\n`);
  }

  print(text: string): void {
    this.end();
    this.#output.write(text);
  }

  warn(message: string): void {
    this.print(`${createPaint(this.#output)('yellow', 'Warning:')} ${this.#rewrite(message)}\n`);
  }

  waiting(what: string, live = what): void {
    if (this.#output.isTTY) {
      const seconds = Math.floor((performance.now() - this.#startedAt) / 1000);
      const line = `  waiting for ${unmarked(live)} … ${seconds} s`;
      this.#output.write(`${CLEAR_LINE}${line.slice(0, (this.#output.columns || 80) - 1)}`);
    } else if (!this.#awaited.has(what)) {
      this.#output.write(`  waiting for ${unmarked(what)}\n`);
    }
    this.#awaited.add(what);
  }

  end(): void {
    if (this.#awaited.size > 0) clearLine(this.#output);
    this.#awaited.clear();
  }
}
