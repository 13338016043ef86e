/** Runs measurements and records their failures, so that one failure does not abort the rest. */
export class Attempts {
  /** The failed measurements, each with its reason. */
  readonly missing: string[] = [];
  readonly #log: (line: string) => void;

  constructor(log: (line: string) => void) {
    this.#log = log;
  }

  /** @returns undefined if the measurement failed */
  async measure<T>(what: string, run: () => Promise<T>): Promise<T | undefined> {
    this.#log(what);
    try {
      return await run();
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      this.#log(`failed: ${why}`);
      this.missing.push(`${what}: ${why.split('\n', 1)}`);
      return undefined;
    }
  }
}
