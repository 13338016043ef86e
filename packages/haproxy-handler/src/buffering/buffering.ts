import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { type Context, type DrainBudget, steadyNow } from '@rollcall/handler';
import { OneAtATime } from '@rollcall/membership';
import type { Haproxy } from '../haproxy/haproxy.ts';
import { openFilesLimit } from '../haproxy/start-problems.ts';
import { BUFFER_DIRECTORY, BUFFERING_MARK, NGINX_CONFIGURATION } from '../paths.ts';
import type { Routing } from '../routes/routing.ts';
import { type DiskState, diskState } from './disk.ts';
import { nginxConfiguration } from './nginx-configuration.ts';
import { countBuffered, NGINX_SERVER } from './streams.ts';

const CHECK_INTERVAL_MS = 500;
const DRAIN_POLL_MS = 100;
/** HAProxy accepts clients while a drain waits for nginx. The rest of the budget is for their requests. */
const SHARE_OF_DRAIN = 0.8;

export interface BufferingOptions extends Pick<Context<unknown>, 'services' | 'log'> {
  readonly haproxy: Pick<Haproxy, 'apply' | 'sessions'>;
  /** Whether the template in use can send requests through nginx. */
  readonly hasRules: () => boolean;
  readonly headerBytes: number;
}

/** Runs nginx while a service has the setting `buffering`, and has HAProxy bypass it when it must take no more requests. */
export class Buffering {
  readonly #options: BufferingOptions;
  readonly #updates = new OneAtATime(() => this.#update());
  /** A previous handler may have started nginx. */
  #mayRun = existsSync(BUFFERING_MARK);
  #isStarted = false;
  #isWanted = false;
  #isDraining = false;
  /** What HAProxy was last told. */
  #isBypassed: boolean | undefined;
  #disk: DiskState = 'ample';
  #timer: NodeJS.Timeout | undefined;

  constructor(options: BufferingOptions) {
    this.#options = options;
  }

  /** Why requests are not buffered, worded to follow the setting's name. */
  get problem(): string | undefined {
    if (!this.#options.hasRules()) return 'has no effect: the haproxy.cfg template lacks the rules for it';
    if (this.#disk === 'ample') return undefined;
    return this.#disk === 'unwritable'
      ? `has no effect: the balancer cannot write to ${BUFFER_DIRECTORY}; mount a volume there`
      : `is paused: the disk with the balancer's ${BUFFER_DIRECTORY} is almost full; free some space`;
  }

  follow({ settings }: Pick<Routing, 'settings'>): void {
    const isSet = [...settings.values()].some(({ values }) => values.get('buffering')?.[0] === 'on');
    this.#isWanted = isSet && this.#options.hasRules();
    if (this.#isWanted || this.#mayRun) void this.#updates.run();
  }

  /** Waits until nginx has passed on its requests, because a stopping HAProxy no longer accepts them. */
  async drain({ deadline, signal }: DrainBudget): Promise<void> {
    this.#isDraining = true;
    if (!this.#isWanted && !this.#mayRun) return;
    const { haproxy, log } = this.#options;
    const until = steadyNow() + (deadline - steadyNow()) * SHARE_OF_DRAIN;
    await this.#updates.run();
    try {
      while (!signal.aborted && steadyNow() < until) {
        await this.#bypass(true);
        if (countBuffered(await haproxy.sessions()).pending === 0) break;
        await pause(DRAIN_POLL_MS);
      }
    } catch (error) {
      log.warn({ err: error }, 'cannot wait for the buffered requests');
    }
    await rm(BUFFERING_MARK, { force: true });
    this.#isStarted = false;
  }

  undrain(): void {
    this.#isDraining = false;
  }

  async #update(): Promise<void> {
    clearTimeout(this.#timer);
    if (this.#isDraining) return;
    try {
      await this.#checkDisk();
      if (!this.#isWanted) await this.#stopIfIdle();
      else if (!this.#isStarted && this.#disk === 'ample') await this.#start();
    } catch (error) {
      this.#options.log.warn({ err: error }, 'cannot start or stop nginx; retrying');
    }
    // This fails while HAProxy starts or reloads, and the next update repeats it.
    await this.#bypass(this.#disk !== 'ample').catch(() => undefined);
    if (this.#isWanted) this.#timer = setTimeout(() => void this.#updates.run(), CHECK_INTERVAL_MS).unref();
  }

  async #checkDisk(): Promise<void> {
    const { log } = this.#options;
    const before = this.#disk;
    this.#disk = await diskState(BUFFER_DIRECTORY);
    if (before === 'ample' && this.#disk !== 'ample') log.warn(`buffering ${this.problem}`);
    if (this.#disk !== 'critical' || !this.#mayRun) return;
    log.error(
      { directory: BUFFER_DIRECTORY },
      'the disk is about to fill up; aborting the buffered requests',
    );
    // nginx's files have no names, so their space is free as soon as it exits. s6 cannot record a stop on a full disk.
    await this.#options.services.signal('nginx', 'SIGTERM');
    await this.#stop();
  }

  async #start(): Promise<void> {
    const { services, headerBytes } = this.#options;
    const configuration = nginxConfiguration(headerBytes, process.getuid?.(), await openFilesLimit());
    await writeFile(NGINX_CONFIGURATION, configuration);
    this.#mayRun = true;
    await writeFile(BUFFERING_MARK, '');
    await services.up('nginx');
    this.#isStarted = true;
  }

  async #stopIfIdle(): Promise<void> {
    if (this.#mayRun && countBuffered(await this.#options.haproxy.sessions()).all === 0) await this.#stop();
  }

  async #stop(): Promise<void> {
    this.#isStarted = false;
    await this.#options.services.down('nginx');
    await rm(BUFFERING_MARK, { force: true });
    this.#mayRun = false;
  }

  /** Every backend follows the state of this one server. A restart of HAProxy resets it, so `maint` is sent every time. */
  async #bypass(isBypassed: boolean): Promise<void> {
    if (!isBypassed && this.#isBypassed === false) return;
    this.#isBypassed = undefined;
    await this.#options.haproxy.apply({
      do: isBypassed ? 'maint' : 'ready',
      backend: 'rollcall:buffered',
      name: NGINX_SERVER,
    });
    this.#isBypassed = isBypassed;
  }
}
