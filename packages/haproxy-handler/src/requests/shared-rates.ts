import { getJson } from '@rollcall/handler';
import type { Log, View } from '@rollcall/membership';
import * as v from 'valibot';
import type { Haproxy } from '../haproxy/haproxy.ts';
import { otherBalancers } from '../other-balancers.ts';
import { STATS_PORT } from '../ports.ts';

const EVERY_MS = 1_000;
const RESPONSE_TIMEOUT_MS = 500;
/** The period of HAProxy's `http_req_rate` counter. */
const COUNTED_SECONDS = 10;
/** A rate below this fraction of the limit per balancer barely affects the total, so it is not shared. */
const SMALLEST_SHARE = 1 / 4;
const SHARED_MAX = 1_000;
const RESPONSE_LENGTH_MAX = 200_000;

/** Each client's requests in the last ten seconds, keyed by `SERVICE|ADDRESS`. */
export type Rates = Readonly<Record<string, number>>;
const Rates = v.record(v.string(), v.pipe(v.number(), v.integer()));

/** The path on the statistics port at which each balancer publishes its rates. */
export const RATES_PATH = '/rollcall/rates';

export interface SharedRatesOptions {
  readonly self: string;
  readonly haproxy: Pick<Haproxy, 'ask' | 'replaceMap'>;
  /** The map for clients.lua. */
  readonly file: string;
  readonly view: () => View | undefined;
  /** The `rate-limit` of each backend that has one; undefined while HAProxy stops. */
  readonly limits: () => ReadonlyMap<string, number> | undefined;
  readonly log: Log;
}

/**
 * Shares request rates between balancers, so that a rate limit applies across all of them. HAProxy's peers
 * protocol would overwrite counts instead of adding them, and need a reload whenever a balancer joins or
 * leaves.
 */
export class SharedRates {
  readonly #options: SharedRatesOptions;
  #own: Rates = {};
  /** The peers' rates in HAProxy's map, as JSON. Initially unknown, because HAProxy can outlive a handler. */
  #others: string | undefined;
  #isBusy = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: SharedRatesOptions) {
    this.#options = options;
    this.resume();
  }

  /** Call it when the members change. The updates pause while there is no other balancer. */
  resume(): void {
    this.#timer ??= setInterval(() => void this.#update(), EVERY_MS);
  }

  /** The rates of this balancer's busiest clients. */
  get own(): Rates {
    return this.#own;
  }

  async #update(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      await this.#exchange();
      if (this.#others === '{}' && otherBalancers(this.#options.view(), this.#options.self).length === 0) {
        clearInterval(this.#timer);
        this.#timer = undefined;
      }
    } catch (error) {
      // HAProxy may be restarting. The next update follows in a second.
      this.#options.log.debug({ err: error }, 'cannot share request rates with the other balancers');
    } finally {
      this.#isBusy = false;
    }
  }

  async #exchange(): Promise<void> {
    const { haproxy, file, view, self } = this.#options;
    const limits = this.#options.limits();
    if (!limits) return;
    const addresses = limits.size === 0 ? [] : otherBalancers(view(), self).map(({ address }) => address);
    if (addresses.length === 0) this.#own = {};
    else {
      const share = (COUNTED_SECONDS * SMALLEST_SHARE) / (addresses.length + 1);
      const least = Math.floor(Math.min(...limits.values()) * share);
      const all = parseRates(await haproxy.ask(`show table rollcall:rates data.http_req_rate gt ${least}`));
      this.#own = highestOf(all, (backend) => (limits.get(backend) ?? 0) * share);
    }
    const all = sumOf(await Promise.all(addresses.map(fetchRates)));
    const text = JSON.stringify(all);
    if (text === this.#others) return;
    await haproxy.replaceMap(file, new Map(Object.entries(all).map(([key, rate]) => [key, String(rate)])));
    this.#others = text;
  }
}

/** Returns the highest rates that reach their backend's threshold, at most `SHARED_MAX` of them. */
export function highestOf(rates: Rates, leastFor: (backend: string) => number): Rates {
  const counting = Object.entries(rates).filter(
    ([key, rate]) => rate >= leastFor(key.split('|', 1)[0] ?? ''),
  );
  return Object.fromEntries(counting.sort(([, one], [, other]) => other - one).slice(0, SHARED_MAX));
}

/** Parses `show table`. The result is empty if the table does not exist. */
export function parseRates(text: string): Rates {
  const lines = text.matchAll(/^0x\S+: key=(\S+) .*http_req_rate\(\d+\)=(\d+)$/gm);
  return Object.fromEntries([...lines].map(([, key = '', rate]) => [key, Number(rate)]));
}

export function sumOf(all: readonly Rates[]): Rates {
  const sums = new Map<string, number>();
  for (const [key, rate] of all.flatMap((rates) => Object.entries(rates))) {
    // The keys come from peers, so accept only those that are valid in HAProxy's map.
    if (/^[!-~]{1,128}$/.test(key)) sums.set(key, (sums.get(key) ?? 0) + rate);
  }
  return Object.fromEntries([...sums].sort(([one], [other]) => (one < other ? -1 : 1)));
}

/** Resolves to no rates if the balancer does not respond or runs an earlier version. */
async function fetchRates(host: string): Promise<Rates> {
  const limits = { timeoutMs: RESPONSE_TIMEOUT_MS, maxLength: RESPONSE_LENGTH_MAX };
  return (await getJson({ host, port: STATS_PORT, path: RATES_PATH, ...limits }, Rates)) ?? {};
}
