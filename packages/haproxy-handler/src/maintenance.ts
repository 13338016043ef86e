import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { defineQuery, type Log, type Queries } from '@rollcall/membership';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';

const Entries = v.record(v.string(), v.object({ isOn: v.boolean(), at: v.number() }));
type Entries = v.InferOutput<typeof Entries>;

/**
 * Balancers exchange the latest maintenance changes as `shop+TIME,blog-TIME`. `+` means on, `-` means off,
 * and TIME is ms since the epoch in base 36.
 */
const maintenanceQuery = defineQuery<{ known: string }, { known: string }>({
  name: 'maintenance',
  ask: v.object({ known: v.string() }),
  answer: v.object({ known: v.string() }),
});

/** A query has room for this many services in maintenance mode, plus a few that have recently left it. */
const ON_MAX = 12;
const SENT_MAX = 18;
const QUERY_TIMEOUT_MS = 2_000;
/** Attempts are limited, because balancers of earlier versions never answer this query. */
const ATTEMPTS_MAX = 10;

function parseEntries(text: string): Entries {
  const parts = text.split(',').map((part) => /^([A-Za-z0-9._-]{1,32})([+-])([0-9a-z]{1,9})$/.exec(part));
  return Object.fromEntries(
    parts.flatMap((part) => {
      const [, service, sign, time = ''] = part ?? [];
      return service === undefined ? [] : [[service, { isOn: sign === '+', at: Number.parseInt(time, 36) }]];
    }),
  );
}

export interface MaintenanceOptions {
  /** The file that stores the state. */
  readonly path: string;
  /** The directory in which the image's `maintenance` command creates its request files. */
  readonly requests: string;
  readonly queries: Queries;
  readonly log: Log;
  readonly onChange: () => void;
}

/** Tracks the services in maintenance mode. A change at one balancer is replicated to all others. */
export class Maintenance {
  readonly #options: MaintenanceOptions;
  #entries: Entries = {};
  #services: ReadonlySet<string> = new Set();
  /** The number of failed sync attempts for each peer; undefined once it needs no further attempt. */
  #others: ReadonlyMap<string, number | undefined> = new Map();
  #isSyncing = false;

  static async load(options: MaintenanceOptions): Promise<Maintenance> {
    const text = await readIfPresent(options.path).catch(() => undefined);
    const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), Entries), text);
    return new Maintenance(options, parsed.success ? parsed.output : {});
  }

  private constructor(options: MaintenanceOptions, entries: Entries) {
    this.#options = options;
    this.#merge(entries);
    options.queries.answer(maintenanceQuery, async ({ known }) => {
      const sent = this.#latest();
      await this.#learn(parseEntries(known));
      return { known: sent };
    });
  }

  get services(): ReadonlySet<string> {
    return this.#services;
  }

  /** @param balancers the names of the other live balancers */
  follow(balancers: readonly string[]): void {
    this.#others = new Map(
      balancers.map((name) => [name, this.#others.has(name) ? this.#others.get(name) : 0]),
    );
  }

  /**
   * Applies the requests of the `maintenance` command, and syncs changes with the other balancers. Each
   * request is a file that is named after a service and contains `on` or `off`.
   *
   * @returns the request files, which the caller removes once HAProxy has the change
   */
  async update(): Promise<readonly string[]> {
    const done: string[] = [];
    for (const service of await readdir(this.#options.requests).catch(() => [])) {
      const path = join(this.#options.requests, service);
      const word = (await readFile(path, 'utf8').catch(() => '')).trim();
      // The file may still be being written.
      if (word !== 'on' && word !== 'off') continue;
      if (word === 'on' && this.#services.size >= ON_MAX && !this.#services.has(service)) {
        await writeFile(path, 'too many');
        continue;
      }
      await this.#set(service, word === 'on');
      done.push(path);
    }
    const due = [...this.#others].filter(([, attempts]) => attempts !== undefined && attempts < ATTEMPTS_MAX);
    if (due.length > 0 && !this.#isSyncing) void this.#exchange(due.map(([name]) => name));
    return done;
  }

  async #set(service: string, isOn: boolean): Promise<void> {
    if ((this.#entries[service]?.isOn ?? false) === isOn) return;
    // Another balancer's clock may be ahead.
    const at = Math.max(Date.now(), (this.#entries[service]?.at ?? 0) + 1);
    this.#merge({ [service]: { isOn, at } });
    const message = isOn ? 'maintenance mode is on' : 'maintenance mode is off';
    this.#options.log.info({ of: service }, message);
    this.#others = new Map([...this.#others.keys()].map((name) => [name, 0]));
    await this.#save();
  }

  async #exchange(nodes: readonly string[]): Promise<void> {
    const { queries, log } = this.#options;
    this.#isSyncing = true;
    const sent = this.#entries;
    try {
      const question = { known: this.#latest() };
      const { answers, refused } = await queries.ask(maintenanceQuery, question, {
        nodes,
        timeoutMs: QUERY_TIMEOUT_MS,
      });
      this.#others = new Map(
        [...this.#others].map(([name, attempts]) => {
          if (!nodes.includes(name) || attempts === undefined) return [name, attempts];
          const isSynced = answers.has(name) && sent === this.#entries;
          return [name, isSynced || refused.has(name) ? undefined : attempts + 1];
        }),
      );
      for (const { known } of answers.values()) await this.#learn(parseEntries(known));
    } catch (error) {
      log.debug({ err: error }, 'cannot get the maintenance state from the other balancers');
    } finally {
      this.#isSyncing = false;
    }
  }

  async #learn(known: Entries): Promise<void> {
    if (!this.#merge(known)) return;
    this.#options.onChange();
    await this.#save();
  }

  /** Merges newer entries, and returns whether there were any. */
  #merge(known: Entries): boolean {
    const newer = Object.entries(known).filter(([service, { at }]) => at > (this.#entries[service]?.at ?? 0));
    if (newer.length === 0) return false;
    this.#entries = { ...this.#entries, ...Object.fromEntries(newer) };
    const on = Object.entries(this.#entries).filter(([, { isOn }]) => isOn);
    this.#services = new Set(on.map(([service]) => service));
    return true;
  }

  #latest(): string {
    const latest = Object.entries(this.#entries).sort(
      ([, one], [, other]) => Number(other.isOn) - Number(one.isOn) || other.at - one.at,
    );
    const sent = latest.slice(0, SENT_MAX);
    return sent.map(([service, { isOn, at }]) => `${service}${isOn ? '+' : '-'}${at.toString(36)}`).join(',');
  }

  async #save(): Promise<void> {
    const { path, log } = this.#options;
    await writeIfChanged(path, `${JSON.stringify(this.#entries)}\n`).catch((error) =>
      log.warn({ err: error }, 'cannot save the maintenance state; it will be lost with this container'),
    );
  }
}
