import type { Progress } from '@rollcall/deploy';

/** A line of BuildKit's plain output starts with the number of its step. */
const STEP_LINE = /^#(\d+) (.*)$/;
/** `[web 2/5] RUN …`. FROM is never reported as cached. */
const INSTRUCTION = /^\[[^\]]*\d+\/\d+\] (?!FROM )/;
/** What a RUN step prints follows the seconds since its start. */
const PRINTED = /^\d+\.\d+ (.*)$/;

export type BuildProgress = Pick<Progress, 'print' | 'waiting' | 'end'>;

/** Shows the steps of a build that really run, with their output. A fully cached build shows nothing. */
export class BuildOutput {
  /** The instructions of the build, cached or not; undefined unless the builder is BuildKit. */
  steps: string[] | undefined;
  readonly #progress: BuildProgress;
  /** The steps that have been announced, but not shown, by number. */
  readonly #pending = new Map<string, string>();

  constructor(progress: BuildProgress) {
    this.#progress = progress;
  }

  add(line: string): void {
    const [, step = '', text = ''] = STEP_LINE.exec(line) ?? [];
    if (step !== '') this.steps ??= [];
    if (INSTRUCTION.test(text)) {
      this.steps?.push(text.replace(INSTRUCTION, ''));
      return void this.#pending.set(step, text);
    }
    if (text === 'CACHED') return void this.#pending.delete(step);
    const [, printed] = PRINTED.exec(text) ?? [];
    if (printed === undefined && !text.startsWith('DONE')) return;
    const instruction = this.#pending.get(step);
    this.#pending.delete(step);
    if (instruction !== undefined) this.#progress.print(`  ${instruction}\n`);
    if (printed !== undefined) this.#progress.print(`    ${printed}\n`);
  }
}
