import { describeError } from './errors.ts';
import { type HostRecord, mergeRecords } from './record.ts';
import type { Storage } from './storage.ts';

export interface RecordCacheOptions {
  readonly storage: Pick<Storage, 'save'>;
  /** The result of `Storage.load`. */
  readonly records: readonly HostRecord[];
  /** Sends a changed record to the peers. */
  readonly broadcast: (record: HostRecord) => void;
}

/** Holds the records in memory and writes changes through to storage. A failed write does not lose the change. */
export class RecordCache {
  readonly #options: RecordCacheOptions;
  readonly #records: Map<string, HostRecord>;
  /** The error of the last write, by host. */
  readonly #unsaved = new Map<string, string>();
  readonly #writes = new Map<string, Promise<boolean>>();

  constructor(options: RecordCacheOptions) {
    this.#options = options;
    this.#records = new Map(options.records.map((record) => [record.host, record]));
  }

  get(host: string): HostRecord {
    return this.#records.get(host) ?? { host };
  }

  values(): Iterable<HostRecord> {
    return this.#records.values();
  }

  /** The error of the last write for a host; undefined if it succeeded. */
  storageError(host: string): string | undefined {
    return this.#unsaved.get(host);
  }

  /** Applies a change, sends it to the peers and tries to store it. */
  async set(record: HostRecord): Promise<void> {
    this.#records.set(record.host, record);
    this.#options.broadcast(record);
    await this.#save(record.host);
  }

  /** Applies a change only if it can be stored and no peer has changed the record in the meantime. */
  async trySet(record: HostRecord): Promise<boolean> {
    const before = this.#records.get(record.host);
    if (!(await this.#save(record.host, record)) || this.#records.get(record.host) !== before) return false;
    this.#records.set(record.host, record);
    this.#options.broadcast(record);
    return true;
  }

  /** Merges the newer parts of a peer's record. */
  merge(theirs: HostRecord): void {
    const merged = mergeRecords(this.get(theirs.host), theirs);
    if (!merged) return;
    this.#records.set(merged.host, merged);
    void this.#save(merged.host);
  }

  /** Repeats the last write for a host if it failed. */
  async flush(host: string): Promise<void> {
    if (this.#unsaved.has(host)) await this.#save(host);
  }

  /** Writes for one host are queued, so that an older record never overwrites a newer one. */
  #save(host: string, record?: HostRecord): Promise<boolean> {
    const write = async () => {
      try {
        await this.#options.storage.save(record ?? this.get(host));
        this.#unsaved.delete(host);
        return true;
      } catch (error) {
        this.#unsaved.set(host, describeError(error));
        return false;
      }
    };
    const queued = this.#writes.get(host)?.then(write) ?? write();
    this.#writes.set(host, queued);
    return queued;
  }
}
