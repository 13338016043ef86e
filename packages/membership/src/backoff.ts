/** Exponential backoff: each delay, in ms, is twice the previous one, up to a maximum. */
export class Backoff {
  readonly #minMs: number;
  readonly #maxMs: number;
  #nextMs: number;

  constructor(minMs: number, maxMs: number) {
    this.#minMs = minMs;
    this.#maxMs = maxMs;
    this.#nextMs = minMs;
  }

  next(): number {
    const pause = this.#nextMs;
    this.#nextMs = Math.min(pause * 2, this.#maxMs);
    return pause;
  }

  reset(): void {
    this.#nextMs = this.#minMs;
  }
}
