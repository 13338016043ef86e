import type { Progress, Text } from '@rollcall/deploy';
import type { Output } from './stream.ts';
import { createPaint } from './text.ts';

const NAME_WIDTH = 8;
/** Clears the line and moves the cursor to its start (ECMA-48: CR and EL). */
const CLEAR_LINE = '\r\u001b[2K';

/** Clears the last line of a terminal. */
export function clearLine(output: Output): void {
  if (output.isTTY) output.write(CLEAR_LINE);
}

/** Prints one line for each completed action. On a terminal, the current wait is a single line that updates in place. */
export class TerminalProgress implements Progress {
  readonly #warnings = new Set<string>();
  readonly #output: Output;
  readonly #render: (text: Text) => string;
  readonly #startedAt = performance.now();
  /** Concurrent waits, such as transfers to several hosts, report in turns. */
  readonly #awaited = new Set<string>();

  /** @param render completes the commands that a warning suggests */
  constructor(output: Output, render: (text: Text) => string = String) {
    this.#output = output;
    this.#render = render;
  }

  done(node: string, what: string): void {
    this.note(`${node.padEnd(NAME_WIDTH)}  ${what}`);
  }

  note(what: string): void {
    const paint = createPaint(this.#output);
    const seconds = ((performance.now() - this.#startedAt) / 1000).toFixed(1);
    this.end();
    this.#output.write(`  ${what}  ${paint('gray', `${seconds} s`)}\n`);
  }

  print(text: string): void {
    this.end();
    this.#output.write(text);
  }

  /** A deploy that plans again after a pull finds the same warnings again. */
  warn(message: Text): void {
    if (this.#warnings.has(String(message))) return;
    this.#warnings.add(String(message));
    this.print(`${createPaint(this.#output)('yellow', 'Warning:')} ${this.#render(message)}\n`);
  }

  waiting(what: string, live = what): void {
    if (this.#output.isTTY) {
      const seconds = Math.floor((performance.now() - this.#startedAt) / 1000);
      const line = `  waiting for ${live} … ${seconds} s`;
      this.#output.write(`${CLEAR_LINE}${line.slice(0, (this.#output.columns || 80) - 1)}`);
    } else if (!this.#awaited.has(what)) {
      this.#output.write(`  waiting for ${what}\n`);
    }
    this.#awaited.add(what);
  }

  end(): void {
    if (this.#awaited.size > 0) clearLine(this.#output);
    this.#awaited.clear();
  }
}
