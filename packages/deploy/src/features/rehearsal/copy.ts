/** Runs an app's services in a sandbox. */

import { connectProgram } from '../../engine/balancer-programs.ts';
import { execProgram, nodeArguments } from '../../engine/exec-program.ts';
import { isDump } from '../../model/built-in.ts';
import type { Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { BUSYBOX } from '../../model/own-images.ts';
import { all, poll } from '../../support/async.ts';
import { readyTimeoutFor } from '../../verify/readiness/timeouts.ts';
import type { Backup } from '../backups/deployed.ts';
import { type BegunProgram, beginBackupProgram, runBackupProgram } from '../backups/program.ts';
import { compareRestored } from '../restore/compare.ts';
import { clientSpec, DOWNLOAD, fetchSnapshot, type RestoreTarget, rootLogin } from '../restore/stage.ts';
import type { Migration } from './report.ts';
import { guardPath, type Sandbox, type SandboxContainer } from './sandbox.ts';
import { type CopiedService, hasInit, namesOf, portsOf, serviceCommand } from './services.ts';
import type { Storage } from './storage.ts';

const POLL_MS = 500;

/** The settings are listed, so that a new one stays out of the copy until someone has found it harmless. */
const HARMLESS = [
  'service',
  'command',
  'entrypoint',
  'user',
  'secrets',
  'memory',
  'cpus',
  'shmSize',
  'tmpfs',
  'readOnly',
  'ulimits',
  'runtime',
] as const;
const HARMLESS_EXTRAS = [
  'entrypointArguments',
  'workingDirectory',
  'groups',
  'secretPermissions',
  'stopSignal',
  'stopSeconds',
  'stdinOpen',
  'links',
] as const;

/** A service has exited, or has not opened its port. */
export class StartFailure extends CliError {
  readonly service: string;
  readonly log: readonly string[];

  constructor(service: string, what: string, container: SandboxContainer) {
    const log = container.log();
    super('REHEARSAL_FAILED', `${service} ${what}`, { advice: log.map((line) => `  ${line}`) });
    this.service = service;
    this.log = log;
  }
}

export interface CopiedData extends RestoreTarget {
  /** Unlike `backup`, it has no access to the repository, because the app can see its processes. */
  readonly client: Backup;
}

export class Copy {
  readonly sandbox: Sandbox;
  readonly #storage: Storage;
  readonly #running = new Map<string, SandboxContainer>();
  readonly #logins = new Map<string, Spec['env']>();

  constructor(sandbox: Sandbox, storage: Storage) {
    this.sandbox = sandbox;
    this.#storage = storage;
  }

  /** Restores the snapshots, and starts the backing services. @returns notes on what the copy lacks */
  async restore(data: readonly CopiedData[], backing: readonly CopiedService[]): Promise<string[]> {
    const { sandbox } = this;
    const { context } = sandbox;
    const withDownload = (spec: Spec, index: number) => ({
      ...spec,
      volumes: { ...spec.volumes, [DOWNLOAD]: `${sandbox.volumes[index]}:${DOWNLOAD}` },
    });
    for (const [index, each] of data.entries())
      await fetchSnapshot(each, (spec) => sandbox.confine(withDownload(spec, index)), context);
    const notes = await this.#storage.seed(sandbox);
    for (const each of backing) {
      const { service } = each;
      const index = data.findIndex(({ snapshot }) => snapshot.service === service && isDump(snapshot.kind));
      const dump = data[index];
      if (dump) {
        this.#logins.set(service, rootLogin(each.spec));
        const server = await this.#launch(each);
        context.progress.waiting(`the dump of ${service} to load`);
        const { spec, imageId } = await this.#client(dump);
        const load = (signal: AbortSignal) =>
          runBackupProgram({ spec: withDownload(spec, index), imageId }, 'load', [DOWNLOAD], {
            ...context,
            signal,
          });
        // A custom command may write files that the database only reads when it starts, or shut it down.
        const isCustom = dump.snapshot.kind === 'custom';
        const { summary, omitted = [] } = await (isCustom
          ? load(context.signal)
          : this.whileRunning(service, server, load));
        const running = isCustom ? await this.start(each) : server;
        const { spec: client } = await this.#client(dump);
        const comparison = { client: { spec: withDownload(client, index), imageId }, directory: DOWNLOAD };
        const { summaries, omitted: unknown } = await this.whileRunning(service, running, (signal) =>
          compareRestored({ ...comparison, isOptional: true }, { ...context, signal }),
        );
        context.progress.done(service, `copied: ${[summary, ...summaries].join('; ')}`);
        notes.push(...[...omitted, ...unknown].map((text) => `The copy of ${service} lacks ${text}`));
        await context.engine.exec(sandbox.guard.id, ['find', guardPath(index), '-mindepth', '1', '-delete']);
      } else await this.start(each);
    }
    return notes;
  }

  /** Replaces any container of the service, and waits for its port. @throws StartFailure */
  async start(service: CopiedService): Promise<SandboxContainer> {
    const { context, guard } = this.sandbox;
    await this.stop([service]);
    context.progress.waiting(`the copy of ${service.service} to start`);
    const container = await this.#launch(service);
    const ports = portsOf(service).map(String);
    const timeoutMs = await readyTimeoutFor([service], context);
    const listens = async () =>
      ports.length === 0 ||
      (
        await execProgram(
          context.engine,
          guard.id,
          'node',
          nodeArguments(connectProgram, container.node, ...ports),
        )
      )?.exitCode === 0;
    const isOpen = await this.whileRunning(service.service, container, (signal) =>
      poll({ ...context, signal }, { everyMs: POLL_MS, timeoutMs }, listens),
    );
    // A plain container may be configured for another port than its image exposes.
    if (isOpen || service.role === 'plain') return container;
    throw new StartFailure(
      service.service,
      `did not open port ${ports} in the copy within ${timeoutMs / 1000} s`,
      container,
    );
  }

  /** In production, the balancers also serve a node's name on port 80. */
  async forwardHttp({ id }: SandboxContainer, port: number): Promise<void> {
    const nc = [BUSYBOX, 'nc'];
    await this.sandbox.startTool(
      [...nc, '-ll', '-p', '80', '-e', ...nc, '127.0.0.1', `${port}`],
      `container:${id}`,
    );
  }

  async stop(services: readonly CopiedService[]): Promise<void> {
    await all(services, async ({ service }) => {
      const container = this.#running.get(service);
      if (!container) return;
      this.#running.delete(service);
      await this.sandbox.context.engine.stop(container.id);
      await container.exitCode;
    });
  }

  /** Runs a job or a `before-deploy`. */
  async migrate(service: CopiedService): Promise<Migration> {
    const { clock, signal, progress } = this.sandbox.context;
    const { beforeDeploy: command } = service.spec;
    const oneOff = command ? { command } : { command: serviceCommand(service), standsIn: true };
    const container = await this.sandbox.start(this.#template(service), oneOff, (line) =>
      progress.print(`${line}\n`),
    );
    const startedAt = clock.now();
    const exitCode = await container.exitCode;
    signal.throwIfAborted();
    return {
      service: service.service,
      exitCode,
      seconds: Math.round((clock.now() - startedAt) / 100) / 10,
      log: exitCode === 0 ? [] : container.log(),
    };
  }

  async observe(data: CopiedData): Promise<BegunProgram<'observe'>> {
    return await beginBackupProgram(await this.#client(data), 'observe', [], this.sandbox.context);
  }

  /** Aborts the work if the container exits. @throws StartFailure */
  async whileRunning<T>(
    service: string,
    container: SandboxContainer,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const exited = new AbortController();
    container.exitCode.then(
      (code) => exited.abort(new StartFailure(service, `exited with code ${code} in the copy`, container)),
      (error: unknown) => exited.abort(error),
    );
    const signal = AbortSignal.any([this.sandbox.context.signal, exited.signal]);
    return await work(signal).finally(() => signal.throwIfAborted());
  }

  async #launch(service: CopiedService): Promise<SandboxContainer> {
    const container = await this.sandbox.start(this.#template(service), {
      command: serviceCommand(service),
      standsIn: true,
    });
    this.#running.set(service.service, container);
    return container;
  }

  #template(service: CopiedService): CopiedService {
    const { image, env, extras = {} } = service.spec;
    const { volumes, ...mounts } = this.#storage.mounts(service.spec, this.sandbox);
    const spec = {
      ...pick(service.spec, HARMLESS),
      image,
      env: { ...env, ...this.#logins.get(service.service) },
      volumes,
      extras: {
        ...pick(extras, HARMLESS_EXTRAS),
        ...mounts,
        networks: [{ network: this.sandbox.network, aliases: namesOf(service) }],
        // The engine would otherwise forward queries from the host's own network.
        dnsServers: ['127.0.0.1'],
      },
    };
    return { ...service, spec: this.sandbox.confine(spec, service.role === 'plain' && hasInit(service)) };
  }

  async #client({ client, snapshot: { service, kind } }: CopiedData) {
    const { sandbox } = this;
    const { mountedFiles, ...mounts } = this.#storage.mounts(client.spec, sandbox);
    const { id } = (isDump(kind) && this.#running.get(service)) || sandbox.guard;
    const spec = clientSpec(
      { ...client.spec, extras: { ...client.spec.extras, mountedFiles } },
      id,
      this.#logins.get(service) ?? {},
      mounts,
    );
    return { spec: sandbox.confine(spec), imageId: await sandbox.context.imageOf(client) };
  }
}

function pick<T extends object, Key extends keyof T>(all: T, keys: readonly Key[]): Pick<T, Key> {
  return Object.fromEntries(keys.filter((key) => key in all).map((key) => [key, all[key]])) as Pick<T, Key>;
}
