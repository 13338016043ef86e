import type { Progress, Text } from '@rollcall/deploy';
import type { Output } from './stream.ts';
import { createPaint } from './text.ts';

const NAME_WIDTH = 8;
/** Clears the cursor's line and those below it (ECMA-48: CR and ED). */
const CLEAR = '\r\u001b[J';

/** Clears the live lines of a terminal. */
export function clearLiveLines(output: Output): void {
  if (output.isTTY) output.write(CLEAR);
}

/** Prints one line for each completed action. On a terminal, each wait has a live line that updates in place. */
export class TerminalProgress implements Progress {
  readonly #warnings = new Set<string>();
  readonly #output: Output;
  readonly #render: (text: Text) => string;
  readonly #startedAt = performance.now();
  /** Concurrent waits, such as transfers to several hosts, report in turns. */
  readonly #awaited = new Set<string>();

  /** The live lines of each wait. */
  readonly #live = new Map<string, string>();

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

  waiting(what: string, live = what, subject = ''): void {
    if (this.#output.isTTY) {
      this.#live.set(subject, live);
      this.#draw();
    } else if (!this.#awaited.has(what)) {
      this.#output.write(`  waiting for ${what}\n`);
    }
    this.#awaited.add(what);
  }

  end(): void {
    if (this.#awaited.size > 0) clearLiveLines(this.#output);
    this.#awaited.clear();
    this.#live.clear();
  }

  /** The cursor returns to the first line, so that clearing them does not depend on their number. */
  #draw(): void {
    const { columns, rows: height } = this.#output;
    const seconds = Math.floor((performance.now() - this.#startedAt) / 1000);
    const row = new RegExp(`.{1,${Math.max(1, (columns || 80) - 1)}}`, 'gu');
    const rows = [...this.#live.values()]
      .flatMap((text) => text.split('\n'))
      .flatMap((line) => `  waiting for ${line} … ${seconds} s`.match(row) ?? [])
      .slice(0, height || 24);
    this.#output.write(`${CLEAR}${rows.join('\n')}${rows.length > 1 ? `\u001b[${rows.length - 1}A` : ''}`);
  }
}
