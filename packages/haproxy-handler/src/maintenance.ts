import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { defineQuery, type Log, type Queries } from '@rollcall/membership';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';

const Entries = v.record(v.string(), v.object({ isOn: v.boolean(), at: v.number() }));
type Entries = v.InferOutput<typeof Entries>;

/**
 * Balancers tell each other which services are in maintenance, or were until lately: `shop+TIME,blog-TIME`, in ms since the
 * epoch to base 36.
 */
const maintenanceQuery = defineQuery<{ known: string }, { known: string }>({
  name: 'maintenance',
  ask: v.object({ known: v.string() }),
  answer: v.object({ known: v.string() }),
});

/** A query has room for so many services in maintenance, and some that are back from it. */
const ON_MAX = 12;
const TOLD_MAX = 18;
const ANSWER_LIMIT_MS = 2_000;
/** One of an earlier release does not answer. */
const ATTEMPTS_MAX = 10;

function parseTold(text: string): Entries {
  const parts = text.split(',').map((part) => /^([A-Za-z0-9._-]{1,32})([+-])([0-9a-z]{1,9})$/.exec(part));
  return Object.fromEntries(
    parts.flatMap((part) => {
      const [, service, sign, time = ''] = part ?? [];
      return service === undefined ? [] : [[service, { isOn: sign === '+', at: Number.parseInt(time, 36) }]];
    }),
  );
}

export interface MaintenanceOptions {
  /** Where it is kept. */
  readonly path: string;
  /** The directory where the image's command `maintenance` asks. */
  readonly requests: string;
  readonly queries: Queries;
  readonly log: Log;
  readonly onChange: () => void;
}

/** The services whose requests get a page instead. People say so at one balancer, and all others follow. */
export class Maintenance {
  readonly #options: MaintenanceOptions;
  #entries: Entries = {};
  #services: ReadonlySet<string> = new Set();
  /** The other balancers, and how often each was asked in vain; undefined once it knows what this one does. */
  #others: ReadonlyMap<string, number | undefined> = new Map();
  #isAsking = false;

  static async load(options: MaintenanceOptions): Promise<Maintenance> {
    const text = await readIfPresent(options.path).catch(() => undefined);
    const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), Entries), text);
    return new Maintenance(options, parsed.success ? parsed.output : {});
  }

  private constructor(options: MaintenanceOptions, entries: Entries) {
    this.#options = options;
    this.#take(entries);
    options.queries.answer(maintenanceQuery, async ({ known }) => {
      const told = this.#latest();
      await this.#learn(parseTold(known));
      return { known: told };
    });
  }

  get services(): ReadonlySet<string> {
    return this.#services;
  }

  /** @param balancers the others that are there */
  follow(balancers: readonly string[]): void {
    this.#others = new Map(
      balancers.map((name) => [name, this.#others.has(name) ? this.#others.get(name) : 0]),
    );
  }

  /**
   * Does what the image's command has asked for, a file by the name of each service with `on` or `off`, and exchanges what is
   * new with the other balancers.
   *
   * @returns the files, to be removed when HAProxy has the change
   */
  async update(): Promise<readonly string[]> {
    const done: string[] = [];
    for (const service of await readdir(this.#options.requests).catch(() => [])) {
      const path = join(this.#options.requests, service);
      const word = (await readFile(path, 'utf8').catch(() => '')).trim();
      // Else it is just being written.
      if (word !== 'on' && word !== 'off') continue;
      if (word === 'on' && this.#services.size >= ON_MAX && !this.#services.has(service)) {
        await writeFile(path, 'too many');
        continue;
      }
      await this.#set(service, word === 'on');
      done.push(path);
    }
    const due = [...this.#others].filter(([, attempts]) => attempts !== undefined && attempts < ATTEMPTS_MAX);
    if (due.length > 0 && !this.#isAsking) void this.#exchange(due.map(([name]) => name));
    return done;
  }

  async #set(service: string, isOn: boolean): Promise<void> {
    if ((this.#entries[service]?.isOn ?? false) === isOn) return;
    // Another balancer's clock may be ahead.
    const at = Math.max(Date.now(), (this.#entries[service]?.at ?? 0) + 1);
    this.#take({ [service]: { isOn, at } });
    const message = isOn ? 'maintenance mode is on' : 'maintenance mode is off';
    this.#options.log.info({ of: service }, message);
    this.#others = new Map([...this.#others.keys()].map((name) => [name, 0]));
    await this.#save();
  }

  async #exchange(nodes: readonly string[]): Promise<void> {
    const { queries, log } = this.#options;
    this.#isAsking = true;
    const told = this.#entries;
    try {
      const question = { known: this.#latest() };
      const { answers, refused } = await queries.ask(maintenanceQuery, question, {
        nodes,
        timeoutMs: ANSWER_LIMIT_MS,
      });
      this.#others = new Map(
        [...this.#others].map(([name, attempts]) => {
          if (!nodes.includes(name) || attempts === undefined) return [name, attempts];
          const isTold = answers.has(name) && told === this.#entries;
          return [name, isTold || refused.has(name) ? undefined : attempts + 1];
        }),
      );
      for (const { known } of answers.values()) await this.#learn(parseTold(known));
    } catch (error) {
      log.debug({ err: error }, 'cannot get the maintenance state from the other balancers');
    } finally {
      this.#isAsking = false;
    }
  }

  async #learn(known: Entries): Promise<void> {
    if (!this.#take(known)) return;
    this.#options.onChange();
    await this.#save();
  }

  /** @returns whether anything is new */
  #take(known: Entries): boolean {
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
    const told = latest.slice(0, TOLD_MAX);
    return told.map(([service, { isOn, at }]) => `${service}${isOn ? '+' : '-'}${at.toString(36)}`).join(',');
  }

  async #save(): Promise<void> {
    const { path, log } = this.#options;
    await writeIfChanged(path, `${JSON.stringify(this.#entries)}\n`).catch((error) =>
      log.warn({ err: error }, 'cannot save the maintenance state; it will be lost with this container'),
    );
  }
}
