import { rm } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { steadyNow } from '@rollcall/handler';
import type { Log } from '@rollcall/membership';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import { BalancerError } from '../errors.ts';
import type { BackendsAndPorts } from '../haproxy/backends-and-ports.ts';
import type { LoadBalancer, RouteMap } from '../haproxy/state.ts';
import type { NameHolders } from '../held-ports/name-holders.ts';
import type { PortHolders } from '../held-ports/port-holders.ts';
import type { Lock } from '../lock.ts';
import type { Server } from '../server.ts';
import { type Configuration, type ConfigurationSettings, makeConfiguration } from './render.ts';
import type { TemplateSource } from './templates.ts';

/** The servers and routes that HAProxy starts with. */
export interface Content {
  readonly servers: readonly Server[];
  readonly routeMap: RouteMap;
}

export interface ConfigurationFileOptions {
  readonly paths: {
    readonly configuration: string;
    /** The file that HAProxy checks. */
    readonly candidate: string;
    readonly routeMap: string;
    /** HAProxy does not start until this file exists. */
    readonly upToDateMark: string;
  };
  readonly settings: ConfigurationSettings;
  /** The ports that also accept the connections of a port holder; by default none. */
  readonly heldPorts?: () => readonly number[];
  /** Where the sockets for those ports come from. */
  readonly portHolders?: () => PortHolders | undefined;
  /** The name holders whose connections are accepted; by default none. */
  readonly nameHolders?: () => NameHolders | undefined;
  /** Why HAProxy rejects a file, or undefined. */
  readonly check: (path: string) => Promise<string | undefined>;
  readonly haproxy: LoadBalancer;
  /** Held while HAProxy reloads, so that no server is changed meanwhile. */
  readonly lock: Lock;
  readonly log: Log;
  readonly minReloadIntervalMs: number;
}

export interface Reloads {
  readonly count: number;
  readonly last?: { readonly at: string; readonly why: string };
}

/** Validates and writes haproxy.cfg, writes the route map, and reloads HAProxy. */
export class ConfigurationFile {
  /** False while HAProxy is stopping, because a new worker would accept connections again. */
  mayReload = true;
  readonly #options: ConfigurationFileOptions;
  #reloads: Reloads = { count: 0 };
  #reloadedAt = Number.NEGATIVE_INFINITY;

  constructor(options: ConfigurationFileOptions) {
    this.#options = options;
  }

  get reloads(): Reloads {
    return this.#reloads;
  }

  /** Throws what `makeConfiguration` throws. */
  make(template: TemplateSource, { servers }: Content, backendsAndPorts: BackendsAndPorts): Configuration {
    const { settings, heldPorts, nameHolders, portHolders } = this.#options;
    return makeConfiguration(
      template,
      { ...settings, servers, sections: backendsAndPorts },
      heldPorts?.(),
      nameHolders?.(),
      portHolders?.(),
    );
  }

  read(): Promise<string | undefined> {
    return readIfPresent(this.#options.paths.configuration);
  }

  /** Why HAProxy rejects this text, or undefined. */
  async check(text: string): Promise<string | undefined> {
    const { candidate } = this.#options.paths;
    try {
      await writeIfChanged(candidate, text, { durable: false });
      return await this.#options.check(candidate);
    } finally {
      await rm(candidate, { force: true });
    }
  }

  /** @param text undefined removes the file, so that HAProxy's next start waits for a new one */
  async write(text: string | undefined): Promise<void> {
    const { configuration } = this.#options.paths;
    if (text === undefined) await rm(configuration, { force: true });
    else await writeIfChanged(configuration, text);
  }

  /** HAProxy reads this file only when it starts or reloads. Later changes go through the runtime API. */
  async writeRouteMap({ routeMap }: Content): Promise<void> {
    const lines = [...routeMap].map(([key, backend]) => `${key} ${backend}\n`);
    await writeIfChanged(this.#options.paths.routeMap, lines.join(''));
  }

  /** Lets HAProxy start. */
  async markUpToDate(): Promise<void> {
    await writeIfChanged(this.#options.paths.upToDateMark, '', { durable: false });
  }

  /**
   * Reloads HAProxy with the configuration from a template. Throws `BalancerError` START_FAILED, BACKEND_MISSING,
   * HAPROXY_UNREACHABLE.
   *
   * @param latest returns the current servers and routes, which may change until the reload
   */
  async reload(
    template: TemplateSource,
    latest: () => Content,
    backendsAndPorts: BackendsAndPorts,
    why: string,
  ): Promise<void> {
    const { haproxy, lock, log, minReloadIntervalMs } = this.#options;
    await pause(Math.max(0, this.#reloadedAt + minReloadIntervalMs - steadyNow()));
    await lock.run(async () => {
      await this.writeRouteMap(latest());
      await this.write(this.make(template, latest(), backendsAndPorts).text);
      this.#reloadedAt = steadyNow();
      await this.#reloadHaproxy();
      const at = new Date(this.#reloadedAt).toISOString();
      this.#reloads = { count: this.#reloads.count + 1, last: { at, why } };
      log.info({ why, reloads: this.#reloads.count }, 'reloaded HAProxy');
      await haproxy.read();
    });
  }

  /** Reloads HAProxy with the current file. */
  async reloadAsIs(): Promise<void> {
    await this.#options.lock.run(() => this.#reloadHaproxy());
  }

  async #reloadHaproxy(): Promise<void> {
    if (!this.mayReload) throw new BalancerError('HAPROXY_UNREACHABLE', 'HAProxy is stopping');
    await this.#options.haproxy.reload();
  }
}
