import type { Plot, Table } from '@rollcall/churn';

/** The results of one benchmark part. */
export interface Findings {
  readonly tables: readonly (Table & { readonly title: string })[];
  /** `name` is the plot's file name without `.svg`. */
  readonly plots: readonly (Plot & { readonly name: string })[];
  /** The failed measurements, each with its reason. The other results remain valid. */
  readonly missing?: readonly string[];
}

/** The findings together with their date and machine, as stored in JSON. */
export interface Result extends Findings {
  readonly part: string;
  /** ISO 8601. */
  readonly at: string;
  /** The command that produced the result. */
  readonly command: string;
  readonly machine: {
    readonly cores: number;
    readonly memoryGiB: number;
    readonly kernel: string;
    readonly node: string;
    readonly engine: string;
  };
}

export interface PartOptions {
  /** Run a small smoke test, whose figures are not meaningful. */
  readonly quick: boolean;
  /** The `rollcall` command that `deploys` and `link` measure. Default: this workspace's. */
  readonly program?: string | undefined;
  /** Reports progress. */
  readonly log: (line: string) => void;
}

/** A benchmark that can run independently of the others. */
export interface Part {
  readonly name: string;
  readonly about: string;
  run(options: PartOptions): Promise<Findings>;
  /** Selects or combines the stored tables for the page. By default, the page shows them all. */
  summarize?(tables: Findings['tables']): Findings['tables'];
}
