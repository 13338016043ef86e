import { isHarmed, type RequestRecord } from './record.ts';

/** All finished requests, in order of completion. */
export class Ledger implements Iterable<RequestRecord> {
  readonly #records: RequestRecord[] = [];

  get size(): number {
    return this.#records.length;
  }

  add(records: Iterable<RequestRecord>): void {
    for (const record of records) this.#records.push(record);
  }

  /** Returns the lost and retried requests. */
  harmed(): RequestRecord[] {
    return this.#records.filter(isHarmed);
  }

  [Symbol.iterator](): Iterator<RequestRecord> {
    return this.#records.values();
  }
}
