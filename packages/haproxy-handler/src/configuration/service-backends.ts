import { isBalancerError } from '../errors.ts';
import { type BackendsAndPorts, fit, portOf, WEB_ALONE } from '../haproxy/backends-and-ports.ts';
import { HTTPS_PORT } from '../ports.ts';
import type { ConfigurationFile, Content } from './configuration-file.ts';
import type { Configuration } from './render.ts';
import type { TemplateSource } from './templates.ts';

/** The servers and routes that HAProxy starts with, and the backends and ports that they need. */
export interface ServiceContent extends Content {
  /** What the registered servers need. */
  readonly needed: BackendsAndPorts;
  /** What all live nodes need, even those that are not ready yet; undefined while the members are unknown. */
  readonly neededSoon: BackendsAndPorts | undefined;
}

export interface ServiceBackendsOptions {
  readonly file: ConfigurationFile;
  /** Why a TCP port is not available, or undefined. */
  readonly portProblem: (port: number) => Promise<string | undefined>;
}

/**
 * The backends and TCP ports of the services in HAProxy's configuration. HAProxy reloads for new ones. Unused ones stay
 * until then, so that a service can leave and return without a reload. Those that HAProxy cannot run are rejected,
 * without affecting the others.
 */
export class ServiceBackends {
  readonly #options: ServiceBackendsOptions;
  /** The backends and ports that HAProxy was last known to run. */
  #running: BackendsAndPorts | undefined;
  readonly #unavailable = new Map<string, string>();

  constructor(options: ServiceBackendsOptions) {
    this.#options = options;
  }

  /** Maps each backend or port that HAProxy cannot run to the reason, worded to follow a route. */
  get unavailable(): ReadonlyMap<string, string> {
    return this.#unavailable;
  }

  /** @param running HAProxy's current backends and ports; undefined while it does not respond */
  update(running: BackendsAndPorts | undefined, { needed }: ServiceContent): void {
    this.#running = running ?? this.#running;
    for (const name of this.#unavailable.keys()) if (!needed.has(name)) this.#unavailable.delete(name);
  }

  /** The backends and ports to render: those that HAProxy runs or, before its first start, all that are needed. */
  inUse({ needed }: ServiceContent): BackendsAndPorts {
    const possible = () => [...needed].filter((name) => !this.#unavailable.has(name));
    return this.#running ?? new Set([...WEB_ALONE, ...possible()]);
  }

  /** Falls back to `web` alone when HAProxy fails to start. The rest is added back once it runs. */
  reduceToWeb(): void {
    this.#running = WEB_ALONE;
  }

  retryUnavailable(): void {
    this.#unavailable.clear();
  }

  /**
   * Adds the needed backends and ports that HAProxy does not have yet.
   *
   * @param template the template in use
   * @throws BalancerError `HAPROXY_UNREACHABLE`; retry later
   */
  async addMissing(template: TemplateSource, latest: () => ServiceContent): Promise<void> {
    for (const name of this.#missing(latest())) {
      const port = portOf(name);
      const problem =
        port === undefined || this.#isOurs(port) ? undefined : await this.#options.portProblem(port);
      if (problem !== undefined) this.#unavailable.set(name, `is unavailable: ${problem}`);
    }
    const missing = this.#missing(latest());
    if (missing.length > 0) await this.#add(missing, template, latest);
  }

  /** Whether HAProxy may already listen on the port, for HTTPS or for another kind of route. */
  #isOurs(port: number): boolean {
    return port === HTTPS_PORT || [...(this.#running ?? [])].some((name) => portOf(name) === port);
  }

  #missing({ needed }: ServiceContent): string[] {
    return [...needed].filter((name) => !this.#running?.has(name) && !this.#unavailable.has(name)).sort();
  }

  /** Adds all names with one reload. If that fails, bisects the list to find the ones that cause the failure. */
  async #add(
    names: readonly string[],
    template: TemplateSource,
    latest: () => ServiceContent,
  ): Promise<void> {
    const content = latest();
    // This reload also removes unused backends and ports.
    const kept = [...this.inUse(content)].filter(
      (name) => WEB_ALONE.has(name) || content.needed.has(name) || (content.neededSoon?.has(name) ?? true),
    );
    const configuration = this.#options.file.make(template, content, new Set([...kept, ...names]));
    const placed = names.filter((name) => configuration.backendsAndPorts.has(name));
    for (const name of names)
      if (!placed.includes(name)) this.#unavailable.set(name, `is not supported by ${template.file}`);
    const [first] = placed;
    if (first === undefined) return;
    const problem = await this.#run(configuration, placed, latest);
    if (problem === undefined) return;
    if (placed.length === 1) {
      this.#unavailable.set(first, problem);
      return;
    }
    const middle = placed.length / 2;
    await this.#add(placed.slice(0, middle), template, latest);
    await this.#add(placed.slice(middle), template, latest);
  }

  /** @returns undefined on success; otherwise the reason, and HAProxy keeps its previous configuration */
  async #run(
    { template, text, backendsAndPorts }: Configuration,
    names: readonly string[],
    latest: () => ServiceContent,
  ): Promise<string | undefined> {
    const { file } = this.#options;
    if (!fit(backendsAndPorts)) return "exceeds HAProxy's limit of 8 KiB for the names of services and ports";
    const complaint = await file.check(text);
    if (complaint !== undefined) return `was rejected by HAProxy: ${complaint}`;
    try {
      await file.reload(template, latest, backendsAndPorts, `new: ${names.join(', ')}`);
      this.#running = backendsAndPorts;
      return undefined;
    } catch (error) {
      const content = latest();
      await file.write(file.make(template, content, this.inUse(content)).text);
      if (isBalancerError(error, 'START_FAILED')) return `is unavailable: ${error.what}`;
      throw error;
    }
  }
}
