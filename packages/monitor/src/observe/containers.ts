/** Watches containers that are not nodes. Docker's DNS resolves a container's name only while it runs. */

import { Resolver } from 'node:dns/promises';
import type { PlainService } from '../protocol.ts';
import type { SeenContainer } from './observation.ts';
import { type ProbeResult, probe } from './probe.ts';

const LOOKUP_TIMEOUT_MS = 2_000;
const PROBE_TIMEOUT_MS = 3_000;
/** Some servers log every connection. */
const CHECKS_PER_PROBE = 6;
/** An image may expose a range. */
const PORTS_MAX = 8;
const SAMPLE_INTERVAL_MS = 500;
/** These take longer than the minute for which Docker may delay a restart. */
const SAMPLES_AFTER_EXIT = 300;
/** A frozen MySQL counts the queued probes once it continues. This keeps those of a year below its limit of 100. */
const PROBE_BACKOFF = 1.25;

type Container = PlainService['containers'][number];

export interface Network {
  /** Returns undefined if the name does not resolve. */
  lookUp(name: string): Promise<string | undefined>;
  probe(address: string, port: number): Promise<ProbeResult>;
}

export function dockerNetwork(): Network {
  // Unlike `dns.lookup`, this tries no search domains and blocks no thread.
  const resolver = new Resolver({ timeout: LOOKUP_TIMEOUT_MS, tries: 1 });
  return {
    lookUp: (name) =>
      resolver.resolve4(name).then(
        ([address]) => address,
        () => undefined,
      ),
    probe: (address, port) => probe(address, port, PROBE_TIMEOUT_MS),
  };
}

interface Watched {
  readonly container: Container;
  address: string | undefined;
  hasExited: boolean;
  uptime: number;
  starts: number;
  /** The lookups that have failed in a row. */
  misses: number;
  /** The number of checks for which the last successful probe still counts. */
  validFor: number;
  /** Set once a probe hangs before any has had a response: the checks since then, and the one that probes again. */
  hung?: { checks: number; nextProbe: number } | undefined;
  /** The ports that are still worth a probe; undefined for all. */
  ports?: readonly number[] | undefined;
}

export class ContainerWatch {
  readonly #network: Network;
  readonly #ownName: string;
  #watched: readonly Watched[] = [];

  /** @param ownName a name that resolves whenever Docker's DNS works */
  constructor(network: Network, ownName: string) {
    this.#network = network;
    this.#ownName = ownName;
  }

  /** Looks for restarts between checks. @returns the milliseconds until the next sample */
  async sample(): Promise<number> {
    // Docker forwards unknown names to the host's resolver, so those of containers that stay down wait for a check.
    await this.#lookUp(this.#watched.filter(({ misses }) => misses < SAMPLES_AFTER_EXIT));
    // A fixed interval could miss every restart of a container that crashes at a multiple of it.
    return SAMPLE_INTERVAL_MS * (0.5 + Math.random());
  }

  /** @param servers the IDs of the containers that have responded before */
  async check(
    containers: readonly Container[],
    servers: readonly string[],
  ): Promise<Map<string, SeenContainer>> {
    this.#watched = containers.map((container) => {
      const known = this.#watched.find((each) => each.container.id === container.id);
      return {
        address: undefined,
        hasExited: false,
        uptime: 0,
        starts: 0,
        misses: 0,
        validFor: 0,
        ...known,
        container,
      };
    });
    const isKnown = await this.#lookUp(this.#watched);
    const seen = this.#watched.map(async (watched) => {
      if (watched.address) watched.uptime += 1;
      const { hasExited, uptime, starts, container } = watched;
      watched.hasExited = false;
      const state = isKnown ? await this.#stateOf(watched, servers.includes(container.id)) : 'unknown';
      return [container.id, { state, hasExited, uptime, starts }] as const;
    });
    return new Map(await Promise.all(seen));
  }

  /** @returns whether Docker's DNS works */
  async #lookUp(all: readonly Watched[]): Promise<boolean> {
    if (all.length === 0) return true;
    const names = [...all.map(({ container }) => container.name), this.#ownName];
    const addresses = await Promise.all(names.map((name) => this.#network.lookUp(name)));
    if (!addresses.at(-1)) return false;
    for (const [index, watched] of all.entries()) {
      if (watched.address && !addresses[index])
        Object.assign(watched, { hasExited: true, validFor: 0, ports: undefined, hung: undefined });
      if (!watched.address && addresses[index]) watched.starts += 1;
      watched.misses = addresses[index] ? 0 : watched.misses + 1;
      watched.address = addresses[index];
    }
    return true;
  }

  async #stateOf(watched: Watched, isServer: boolean): Promise<SeenContainer['state']> {
    const { address, container, hung, ports = container.ports.slice(0, PORTS_MAX) } = watched;
    if (!address) return 'stopped';
    watched.validFor -= 1;
    if (watched.validFor > 0) return 'responding';
    if (hung) {
      hung.checks += 1;
      if (hung.checks < hung.nextProbe) return 'running';
      hung.nextProbe = hung.checks * PROBE_BACKOFF;
    }
    const results = await Promise.all(ports.map((port) => this.#network.probe(address, port)));
    if (results.includes('greets')) {
      // MySQL and MariaDB log each greeting that gets no reply, and block the client after `max_connect_errors` of them.
      watched.validFor = Number.POSITIVE_INFINITY;
    } else if (results.includes('closes')) {
      watched.validFor = CHECKS_PER_PROBE;
      watched.hung = undefined;
      watched.ports = ports.filter((_, index) => results[index] === 'closes');
    } else if (!isServer) {
      // A program that ignores the end of a connection would run out of file descriptors.
      watched.ports = ports.filter((_, index) => results[index] !== 'hangs');
    } else if (!watched.ports && results.includes('hangs')) {
      watched.hung ??= { checks: 0, nextProbe: 0 };
    }
    return watched.validFor > 0 ? 'responding' : 'running';
  }
}
