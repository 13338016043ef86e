import type { Plot, Table } from '@rollcall/churn';

/** What one part of the benchmarks found. */
export interface Findings {
  readonly tables: readonly (Table & { readonly title: string })[];
  /** Each with its file's name, without `.svg`. */
  readonly plots: readonly (Plot & { readonly name: string })[];
  readonly goals: readonly Goal[];
  /** What could not be measured, each with the reason; the rest stands. */
  readonly missing?: readonly string[];
}

/** Findings with where and when they were found: what is kept as JSON. */
export interface Result extends Findings {
  readonly part: string;
  /** ISO 8601. */
  readonly at: string;
  /** What made it. */
  readonly command: string;
  readonly machine: {
    readonly cores: number;
    readonly memoryGiB: number;
    readonly kernel: string;
    readonly node: string;
    readonly engine: string;
  };
}

/** What was aimed at, and what came of it. */
export interface Goal {
  readonly what: string;
  readonly goal: string;
  readonly measured: string;
  readonly isMet: boolean;
  /** Why it is missed, as far as it is known. */
  readonly reason?: string;
}

/** @param ifMissed what keeps it from being met, as far as it is known */
export function goalWithReason(goal: Omit<Goal, 'reason'>, ifMissed: string): Goal {
  return goal.isMet ? goal : { ...goal, reason: ifMissed };
}

export interface PartOptions {
  /** Small numbers, to see that all of it runs: figures that mean nothing. */
  readonly quick: boolean;
  /** Progress, for whoever watches. */
  readonly log: (line: string) => void;
}

/** A part of the benchmarks; each can be run by itself. */
export interface Part {
  readonly name: string;
  readonly about: string;
  run(options: PartOptions): Promise<Findings>;
  /** Selects or combines the stored tables for the page. By default, the page shows them all. */
  summarize?(tables: Findings['tables']): Findings['tables'];
}
