import { BalancerError, isBalancerError } from '../errors.ts';
import { WEB_ALONE } from '../haproxy/backends-and-ports.ts';
import type { HaproxyState } from '../haproxy/state.ts';
import { NGINX_SOCKET } from '../paths.ts';
import { ConfigurationFile, type ConfigurationFileOptions } from './configuration-file.ts';
import type { Configuration } from './render.ts';
import { ServiceBackends, type ServiceBackendsOptions, type ServiceContent } from './service-backends.ts';
import type { LastKnownGoodTemplate, TemplateSource } from './templates.ts';

/** HAProxy's s6 service. */
export interface HaproxyService {
  /** When it exited, ms since the epoch; undefined while it is up. */
  endedAt(): Promise<number | undefined>;
  /** Starts it, even if it is backing off after too many failures. */
  up(): Promise<void>;
}

export interface UpdaterOptions extends ConfigurationFileOptions, Omit<ServiceBackendsOptions, 'file'> {
  /** Throws if the configured template does not exist. */
  readonly readTemplate: () => Promise<TemplateSource>;
  readonly lastKnownGood: LastKnownGoodTemplate;
  readonly service: HaproxyService;
}

/** A configuration counts as faulty once HAProxy has exited this many times without responding. */
const FAILED_STARTS_MAX = 3;

const SETTINGS_RULE = /^[ \t]*http-request[ \t]+lua\.apply_settings\b/m;

/** A configuration in the file that HAProxy does not run yet. */
interface Trial {
  readonly configuration: Configuration;
  /** The previous text of the file. */
  readonly before: string | undefined;
  /** The times at which HAProxy has exited during this trial without having responded. */
  readonly exits: Set<number>;
}

/**
 * Decides the text of haproxy.cfg, and reloads HAProxy when anything except the servers changes.
 *
 * A template that cannot be rendered, checked or run is rejected until its text changes, and the last known good one
 * stays. A service or TCP port that HAProxy cannot run is rejected without affecting the others.
 */
export class ConfigurationUpdater {
  readonly file: ConfigurationFile;
  readonly backends: ServiceBackends;
  readonly #options: UpdaterOptions;
  /** Rejected templates, keyed by their text. `made` is the text or fingerprint of the failed configuration. */
  readonly #rejected = new Map<string, { readonly made: string; readonly why: BalancerError }>();
  #problem: Error | undefined;
  #appliesSettings = true;
  #canBuffer = true;
  #acceptsHeldPorts = false;
  #acceptsGateway = false;
  #trial: Trial | undefined;
  /** The rejected steps that last caused a reload. */
  #reloadedFor = '';

  constructor(options: UpdaterOptions) {
    this.#options = options;
    this.file = new ConfigurationFile(options);
    this.backends = new ServiceBackends({ ...options, file: this.file });
  }

  /** Why the configured template is not in use. */
  get problem(): string | undefined {
    return this.#problem?.message;
  }

  /** Whether the template in use has the rules that apply service settings. A custom template may lack them. */
  get appliesSettings(): boolean {
    return this.#appliesSettings;
  }

  /** Whether the template in use can send requests through nginx. */
  get canBuffer(): boolean {
    return this.#canBuffer;
  }

  /** Whether HAProxy runs a configuration that has the sockets of the port holders. */
  get acceptsHeldPorts(): boolean {
    return this.#acceptsHeldPorts;
  }

  /** The same for the sockets of the link to a gateway. */
  get acceptsGateway(): boolean {
    return this.#acceptsGateway;
  }

  /** The next update retries rejected templates, services and ports. */
  retryRejected(): void {
    this.#rejected.clear();
    this.backends.retryUnavailable();
  }

  /**
   * Calls must not overlap.
   *
   * @param latest returns the current servers and routes
   * @param rejectedSteps changes that the runtime API rejected; HAProxy is reloaded once to apply them
   * @throws FileError, or BalancerError `HAPROXY_UNREACHABLE`; retry later
   */
  async update(latest: () => ServiceContent, rejectedSteps: readonly string[] = []): Promise<void> {
    try {
      await this.#update(latest, rejectedSteps.join(', '));
    } finally {
      // Let HAProxy start even after a failure, because an old configuration is better than none.
      await this.file.markUpToDate();
    }
  }

  async #update(latest: () => ServiceContent, rejectedSteps: string): Promise<void> {
    const { haproxy, lastKnownGood } = this.#options;
    const current = await haproxy.read().catch(() => undefined);
    const reloadsBefore = this.file.reloads.count;
    this.backends.update(current?.configured, latest());
    await this.file.writeRouteMap(latest());
    if (this.#trial) await this.#judgeTrial(this.#trial, latest, current);

    const wanted = await this.#makeWanted(latest());
    if (!wanted || !(await this.#use(wanted, latest, current))) {
      const template = await lastKnownGood.load();
      const fallback = template && this.#make(template, latest());
      if (fallback && !this.#findRejection(fallback)) await this.#use(fallback, latest, current);
    }

    const template = await lastKnownGood.load();
    if (current && template) await this.backends.addMissing(template, latest);
    const isReloaded = this.file.reloads.count > reloadsBefore;
    if (!current && !isReloaded) return;
    if (template && !isReloaded && rejectedSteps !== '' && rejectedSteps !== this.#reloadedFor)
      await this.#reload(template, latest, `the runtime API rejected: ${rejectedSteps}`);
    this.#reloadedFor = rejectedSteps;
  }

  /** Undefined when the configured template cannot be read or rendered, or was rejected. */
  async #makeWanted(content: ServiceContent): Promise<Configuration | undefined> {
    const lastKnownGood = await this.#options.lastKnownGood.load();
    try {
      const template = await this.#options.readTemplate();
      for (const text of this.#rejected.keys())
        if (text !== template.text && text !== lastKnownGood?.text) this.#rejected.delete(text);
      const configuration = this.#make(template, content);
      const rejection = this.#findRejection(configuration);
      this.#report(rejection);
      return rejection ? undefined : configuration;
    } catch (error) {
      this.#report(error as Error);
      return undefined;
    }
  }

  #make(template: TemplateSource, content: ServiceContent): Configuration {
    return this.file.make(template, content, this.backends.inUse(content));
  }

  /** Applies a configuration with a reload, or at HAProxy's next start. Returns false if it is rejected. */
  async #use(
    configuration: Configuration,
    latest: () => ServiceContent,
    current: HaproxyState | undefined,
  ): Promise<boolean> {
    const { template, text, fingerprint } = configuration;
    const before = await this.file.read();
    if (before !== text) {
      const complaint = await this.file.check(text);
      if (complaint !== undefined) {
        const what = `HAProxy rejected the configuration generated from ${template.file}: ${complaint}`;
        this.#reject(template, text, new BalancerError('CONFIGURATION_REFUSED', what));
        return false;
      }
      await this.file.write(text);
    }
    if (current?.fingerprint === fingerprint) {
      await this.#accept(configuration);
      return true;
    }
    if (this.#trial?.configuration.fingerprint !== fingerprint)
      this.#trial = { configuration, before: before === text ? undefined : before, exits: new Set() };
    return current === undefined || (await this.#try(this.#trial, latest));
  }

  async #try(trial: Trial, latest: () => ServiceContent): Promise<boolean> {
    const { template } = trial.configuration;
    try {
      const opensPorts = trial.configuration.heldPorts.length > 0 && !this.#acceptsHeldPorts;
      const why = opensPorts
        ? 'the balancer is ready for clients'
        : `${template.file}${trial.configuration.text.includes('\n# take ') ? ', a holder' : ''} or a setting has changed`;
      await this.#reload(template, latest, why);
      await this.#accept(trial.configuration);
      return true;
    } catch (error) {
      const hasStarted = isBalancerError(error, 'BACKEND_MISSING');
      if (!hasStarted && !isBalancerError(error, 'START_FAILED')) throw error;
      await this.#giveUp(trial, latest(), error);
      if (hasStarted) await this.file.reloadAsIs();
      return false;
    }
  }

  /** Checks the outcome of a configuration that was written while HAProxy was not responding. */
  async #judgeTrial(
    trial: Trial,
    latest: () => ServiceContent,
    current: HaproxyState | undefined,
  ): Promise<void> {
    const { service, log } = this.#options;
    const { template, fingerprint, backendsAndPorts } = trial.configuration;
    if (current) {
      // The configured template may have changed since, and be invalid.
      if (current.fingerprint === fingerprint) await this.#accept(trial.configuration);
      return;
    }
    const endedAt = await service.endedAt();
    if (endedAt !== undefined) trial.exits.add(endedAt);
    if (trial.exits.size < FAILED_STARTS_MAX) return;
    this.backends.reduceToWeb();
    if (backendsAndPorts.size > WEB_ALONE.size) {
      // A port may be in use. The other services are added back once HAProxy runs.
      log.warn(
        { without: [...backendsAndPorts] },
        'HAProxy failed to start; retrying with only the service web',
      );
      this.#trial = undefined;
    } else {
      const what = `HAProxy failed to start with the configuration generated from ${template.file}`;
      await this.#giveUp(trial, latest(), new BalancerError('START_FAILED', what));
    }
    await service.up();
  }

  async #accept({ template, text, heldPorts, hasGateway }: Configuration): Promise<void> {
    const { haproxy, lastKnownGood } = this.#options;
    const hasSockets = heldPorts.length > 0 && !(await haproxy.hasMissedHolder());
    // The new template may support backends that the previous one lacked.
    if ((await lastKnownGood.load())?.text !== template.text) this.backends.retryUnavailable();
    this.#trial = undefined;
    this.#acceptsHeldPorts = hasSockets;
    this.#acceptsGateway = hasGateway && hasSockets;
    this.#appliesSettings = SETTINGS_RULE.test(text);
    this.#canBuffer = text.includes(NGINX_SOCKET);
    await lastKnownGood.save(template);
  }

  /** Rejects a configuration that has already been written, and restores the last working one. */
  async #giveUp(
    { configuration, before }: Trial,
    content: ServiceContent,
    why: BalancerError,
  ): Promise<void> {
    const { template, fingerprint } = configuration;
    this.#trial = undefined;
    const last = await this.#options.lastKnownGood.load();
    await this.file.write(last && last.text !== template.text ? this.#make(last, content).text : before);
    this.#reject(template, fingerprint, why);
  }

  #reject(template: TemplateSource, made: string, why: BalancerError): void {
    this.#rejected.set(template.text, { made, why });
    this.#report(why);
  }

  #findRejection({ template, text, fingerprint }: Configuration): BalancerError | undefined {
    const rejection = this.#rejected.get(template.text);
    return rejection && [text, fingerprint].includes(rejection.made) ? rejection.why : undefined;
  }

  #report(problem: Error | undefined): void {
    if (problem && problem.message !== this.#problem?.message)
      this.#options.log.error({ err: problem }, 'cannot use the template; keeping the last working one');
    this.#problem = problem;
  }

  async #reload(template: TemplateSource, latest: () => ServiceContent, why: string): Promise<void> {
    await this.file.reload(template, latest, this.backends.inUse(latest()), why);
  }
}
