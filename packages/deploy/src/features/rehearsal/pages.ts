/** Requests the pages of a release in the copy. */

import { BOOT_STATUSES } from '@rollcall/backend/internal';
import { CliError } from '../../model/errors.ts';
import { checkVariable, routesVariable } from '../../model/service-variables.ts';
import { poll } from '../../support/async.ts';
import { readyTimeoutFor } from '../../verify/readiness/timeouts.ts';
import { type ProbeResult, probe } from '../../verify/responses/probe.ts';
import { probedUrls } from '../../verify/responses/probe-plan.ts';
import { type Copy, StartFailure } from './copy.ts';
import type { SandboxContainer } from './sandbox.ts';
import { type CopiedService, environmentOf, portsOf } from './services.ts';

const ROUTES_MAX = 20;
/** The copy has cold caches, and only the CPU time that production leaves. */
const TIMEOUT_MS = 30_000;
const POLL_MS = 500;

/** `x-rollcall.rehearse-paths`, by service. */
export type ListedPaths = ReadonlyMap<string, readonly string[]>;

export interface Page extends ProbeResult {
  readonly service: string;
  readonly url: string;
  /** It is under `rehearse-paths`. */
  readonly isListed: boolean;
  /** That of its container. An exception may arrive after the response, so read it once the container has stopped. */
  readonly log: SandboxContainer['log'];
}

interface PageRequest {
  readonly url: URL;
  readonly env: Record<string, string>;
  readonly isListed?: boolean;
}

export interface Visit {
  readonly pages: readonly Page[];
  readonly failures: readonly StartFailure[];
}

/** The servers of one release. */
export class Site {
  readonly #copy: Copy;
  readonly #servers: readonly CopiedService[];
  readonly #paths: ListedPaths;
  readonly #started = new Map<CopiedService, SandboxContainer>();

  constructor(copy: Copy, servers: readonly CopiedService[], paths: ListedPaths) {
    this.#copy = copy;
    this.#servers = servers;
    this.#paths = paths;
  }

  /** Starts the servers that are not running, and requests their pages. */
  async visit(): Promise<Visit> {
    const pages: Page[] = [];
    const failures: StartFailure[] = [];
    const note = (error: unknown) =>
      error instanceof StartFailure ? failures.push(error) : Promise.reject(error);
    const starting = this.#servers.filter((each) => !this.#started.has(each));
    for (const server of starting) await this.#start(server).catch(note);
    for (const [server, container] of this.#started) {
      await this.#copy
        .whileRunning(server.service, container, (signal) =>
          this.#request(server, container, starting.includes(server), signal),
        )
        .then((own) => pages.push(...own), note);
    }
    return { pages, failures };
  }

  async stop(): Promise<void> {
    this.#started.clear();
    await this.#copy.stop(this.#servers);
  }

  async #start(server: CopiedService): Promise<void> {
    const container = await this.#copy.start(server);
    const [port = 80] = portsOf(server);
    this.#started.set(server, container);
    if (server.role === 'backend' && port !== 80 && this.#servers.length > 1)
      await this.#copy.forwardHttp(container, port);
  }

  async #request(
    server: CopiedService,
    { node, log }: SandboxContainer,
    isBooting: boolean,
    signal: AbortSignal,
  ): Promise<Page[]> {
    const { context, guard } = this.#copy.sandbox;
    const { service } = server;
    const [port = 0] = portsOf(server);
    const pages: Page[] = [];
    context.progress.waiting(`the pages of ${service}`);
    for (const { url, env, isListed = false } of requestsFor(server, this.#paths.get(service))) {
      const timeoutMs = isBooting && pages.length === 0 ? await readyTimeoutFor([server], context) : 0;
      let result: ProbeResult | undefined;
      await poll({ ...context, signal }, { everyMs: POLL_MS, timeoutMs }, async () => {
        result = await probe(
          context.engine,
          guard,
          { address: node, port, env, timeoutMs: Math.max(TIMEOUT_MS, timeoutMs) },
          url,
        );
        // A service without a public route may not speak HTTP.
        if (result?.status === undefined) return url.hostname === service;
        return !BOOT_STATUSES.some((status) => status === result?.status);
      });
      if (!result)
        throw new CliError('REHEARSAL_FAILED', `could not send a request to the copy of ${service}`);
      pages.push({ ...result, service, url: url.href, isListed, log });
    }
    return pages;
  }
}

/** The check comes first, because it shows best when the app has booted. No setting rewrites its path. */
function requestsFor(server: CopiedService, paths: readonly string[] = []): PageRequest[] {
  const {
    service,
    spec: { routes },
  } = server;
  const env: Record<string, string> = {
    ...environmentOf(server),
    ROLLCALL_SERVICE: service,
    ...(routes && { [routesVariable.name]: routes.join() }),
  };
  if (server.role === 'plain') return [];
  const urls = probedUrls(env, ROUTES_MAX);
  const { origin = 'http://localhost' } = urls[0] ?? {};
  const [check = '', checkHost] = [env[checkVariable.name], env['ROLLCALL_CHECK_HOST']];
  const requests = [
    ...(check.startsWith('/')
      ? [
          {
            url: new URL((checkHost ? `http://${checkHost}` : origin) + check),
            env: { ...env, ROLLCALL_SET: '' },
          },
        ]
      : []),
    ...urls.map((url) => ({ url, env })),
    ...paths.map((path) => ({ url: new URL(origin + path), env, isListed: true })),
  ];
  return [...new Map(requests.map((each) => [each.url.href, each])).values()];
}
