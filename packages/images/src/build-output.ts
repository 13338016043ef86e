import { StringDecoder } from 'node:string_decoder';
import type { ProgressEvent } from '@rollcall/docker';

/**
 * dockerode 5.0.1 emits the output of a BuildKit step as base64 chunks. Its other lines (step names,
 * progress) all contain a space, which base64 never does.
 */
const base64 = /^[A-Za-z0-9+/]+={0,2}\n$/;

/** Converts a build's events to lines of text. */
export class BuildOutput {
  readonly lines: string[] = [];
  readonly #onLine: (line: string) => void;
  readonly #buildKit: boolean;
  readonly #decoder = new StringDecoder();
  readonly #reportedSteps = new Set<string>();
  #rest = '';

  constructor(onLine: (line: string) => void, builder: { buildKit: boolean }) {
    this.#onLine = onLine;
    this.#buildKit = builder.buildKit;
  }

  add({ stream = '' }: ProgressEvent): void {
    if (!this.#buildKit) {
      this.#addText(stream);
    } else if (base64.test(stream)) {
      this.#addText(this.#decoder.write(Buffer.from(stream, 'base64')));
    } else {
      this.end();
      this.#reportStep(stream);
    }
  }

  /** Flushes the last line, which may lack a newline. */
  end(): void {
    this.#report(this.#rest);
    this.#rest = '';
  }

  #addText(text: string): void {
    const parts = (this.#rest + text).split('\n');
    this.#rest = parts.pop() ?? '';
    for (const part of parts) this.#report(part);
  }

  /** BuildKit repeats a step's name with every change of its state. */
  #reportStep(raw: string): void {
    const step = raw.replace(/^\[sha256:[0-9a-f]+\] /, '=> ');
    if (this.#reportedSteps.has(step)) return;
    this.#reportedSteps.add(step);
    this.#report(step);
  }

  #report(raw: string): void {
    const line = asSeenOnTerminal(raw);
    if (line === '') return;
    this.lines.push(line);
    this.#onLine(line);
  }
}

/**
 * Strips colors, which the classic builder uses for stderr, and text that a carriage return overwrites, such
 * as apt's progress.
 */
function asSeenOnTerminal(line: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: an escape sequence begins with one.
  const plain = line.replaceAll(/\u001b\[[0-9;]*m/g, '').trimEnd();
  return plain.slice(plain.lastIndexOf('\r') + 1);
}
