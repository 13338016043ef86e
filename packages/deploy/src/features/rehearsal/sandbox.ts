/** The network, volumes and containers of one rehearsal. See docs/internals/rehearsal.md. */

import { randomBytes } from 'node:crypto';
import { GUARD_PORT, REHEARSAL_DIRECTORY } from '@rollcall/backup/internal';
import { createOneOff } from '../../execute/containers.ts';
import type { StepContext } from '../../execute/step-context.ts';
import type { DesiredContainer, OneOff, Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { CLUSTER_LABEL } from '../../model/labels.ts';
import { HOLDER_LABEL } from '../../model/one-off.ts';
import { BACKUP_IMAGE } from '../../model/own-images.ts';
import type { DeployContext } from '../../state/context.ts';
import { poll } from '../../support/async.ts';
import { EXCERPT_SOURCE_LINES, excerptOf } from '../../support/stack-traces.ts';
import { type BegunProgram, beginBackupProgram } from '../backups/program.ts';
import { removeLabeled } from '../restore/record.ts';

/** On a rehearsal's network and containers. Its value is the name of that network. */
const REHEARSAL_LABEL = 'rollcall.rehearsal';
const GUARD_LABEL = 'rollcall.rehearsal.guard';
const HEARTBEAT_MS = 5_000;
const LOG_LINES = 15;
const LINE_LENGTH_MAX = 500;

/** Without the option, the host would have an address in the network, and all its ports with it. */
const NETWORK = {
  driver: 'bridge',
  isInternal: true,
  hasIpv6: false,
  options: { 'com.docker.network.bridge.inhibit_ipv4': 'true' },
};

/** An eighth of the default weight, and the kernel's first choice when memory runs out. */
const LOW_PRIORITY = { CpuShares: 128, OomScoreAdj: 1000 };

export type RehearsalContext = DeployContext & Pick<StepContext, 'imageOf'>;

export interface Needs {
  readonly volumes: number;
  /** In bytes. */
  readonly disk: number;
  readonly memory: number;
}

export interface SandboxContainer {
  readonly id: string;
  /** Its host name. */
  readonly node: string;
  /** An excerpt of its output so far. */
  log(): string[];
  /** Resolves when the engine has removed it. */
  readonly exitCode: Promise<number>;
}

export class Sandbox {
  readonly network: string;
  readonly guard: BegunProgram<'guard'>;
  readonly volumes: readonly string[];
  /** Its signal also aborts when the guard exits. */
  readonly context: RehearsalContext;

  private constructor(
    network: string,
    guard: BegunProgram<'guard'>,
    volumes: readonly string[],
    context: RehearsalContext,
  ) {
    this.network = network;
    this.guard = guard;
    this.volumes = volumes;
    this.context = context;
  }

  /**
   * Call it under the cluster's lock, which it releases before `use`.
   *
   * @throws BackupFailure if the server runs short, instead of whatever has failed as a result
   */
  static async open<T>(
    needs: Needs,
    context: RehearsalContext,
    use: (sandbox: Sandbox) => Promise<T>,
  ): Promise<T> {
    const { name, engine, clock } = context;
    const network = `${name}-rehearsal-${randomBytes(4).toString('hex')}`;
    const paths = Array.from({ length: needs.volumes }, (_, index) => guardPath(index));
    const spec: Spec = {
      ...TOOLS,
      labels: { [REHEARSAL_LABEL]: network, [GUARD_LABEL]: '' },
      volumes: Object.fromEntries(paths.map((path) => [path, path])),
      extras: { ...TOOLS.extras, networks: [{ network }] },
    };
    const imageId = await context.imageOf({ role: 'plain', spec: TOOLS, imageId: undefined });
    const over = new AbortController();
    try {
      await engine.createNetwork(network, { [CLUSTER_LABEL]: name, [REHEARSAL_LABEL]: network }, NETWORK);
      // Ctrl-C reaches the guard through its stdin.
      const guard = await beginBackupProgram(
        { spec, imageId },
        'guard',
        [`${needs.disk}`, `${needs.memory}`],
        { ...context, signal: over.signal },
      );
      const ended = guard.result.finally(() => over.abort());
      const signal = AbortSignal.any([context.signal, over.signal]);
      const beats = poll(
        { clock, signal },
        { everyMs: HEARTBEAT_MS },
        async () => void (guard.stdin.writable && guard.stdin.write('\n')),
      );
      const work = async () => {
        await context.unlock();
        await startSweeper(guard.id, network, imageId, context);
        const { mounts = [] } = (await engine.containers()).find(({ id }) => id === guard.id) ?? {};
        const volumes = paths.flatMap((path) => mounts.find((each) => each.path === path)?.source ?? []);
        if (volumes.length < paths.length)
          throw new CliError('REHEARSAL_FAILED', "the copy's volumes are gone");
        return await use(new Sandbox(network, guard, volumes, { ...context, signal }));
      };
      const working = work();
      await Promise.allSettled([
        ...[beats, working].map((each) => each.finally(() => guard.stdin.end())),
        ended,
      ]);
      context.signal.throwIfAborted();
      await ended;
      return await working;
    } finally {
      await removeSandbox(network, context);
    }
  }

  /**
   * Makes a container yield to production, and exit with the guard. The last one to be removed takes the volumes along.
   *
   * @param needsPid1 it then only exits when it is removed
   */
  confine(spec: Spec, needsPid1 = false): Spec {
    const { id } = this.guard;
    const hostConfig = {
      ...spec.extras?.hostConfig,
      ...LOW_PRIORITY,
      VolumesFrom: [`${id}:ro`],
      ...(!needsPid1 && { PidMode: `container:${id}` }),
    };
    return { ...spec, labels: { [REHEARSAL_LABEL]: this.network }, extras: { ...spec.extras, hostConfig } };
  }

  async startTool(
    command: readonly string[],
    NetworkMode: string,
    volumes = {},
    onLine?: (line: string) => void,
  ): Promise<SandboxContainer> {
    const spec = this.confine({
      ...TOOLS,
      volumes,
      extras: { ...TOOLS.extras, hostConfig: { NetworkMode } },
    });
    const imageId = await this.context.imageOf({ role: 'plain', spec: TOOLS, imageId: undefined });
    return await this.start({ role: 'plain', spec, imageId }, { command }, onLine);
  }

  /** @param template with a confined spec */
  async start(
    { role, spec, imageId }: Pick<DesiredContainer, 'role' | 'spec' | 'imageId'>,
    oneOff: OneOff,
    onLine?: (line: string) => void,
  ): Promise<SandboxContainer> {
    const { engine, signal } = this.context;
    signal.throwIfAborted();
    const node = `rehearsal-${randomBytes(4).toString('hex')}`;
    const attachment = { hasTerminal: false, holder: '' };
    const id = await createOneOff(
      { node, role, spec, imageId, oneOff: { ...oneOff, attachment, isIsolated: true } },
      this.context,
    );
    const process = await engine.processes.start(id, { hasTerminal: false, signal });
    if (!spec.extras?.stdinOpen) process.stdin.end();
    const log: string[] = [];
    const add = (line: string) => {
      onLine?.(line);
      if (log.push(line.slice(0, LINE_LENGTH_MAX)) > EXCERPT_SOURCE_LINES) log.shift();
    };
    const follow = async () => {
      const begun = { stdout: '', stderr: '' };
      for await (const { stream, bytes } of process.output) {
        const lines = (begun[stream] + bytes).split('\n');
        begun[stream] = lines.pop()?.slice(0, LINE_LENGTH_MAX) ?? '';
        lines.forEach(add);
      }
      Object.values(begun).filter(Boolean).forEach(add);
      return await process.exitCode();
    };
    const exitCode = follow();
    // A lost connection also fails the guard, which reports it.
    exitCode.catch(() => {});
    return { id, node, log: () => excerptOf(log, LOG_LINES), exitCode };
  }
}

/** A container with GNU's tools. */
const TOOLS: Spec = {
  image: BACKUP_IMAGE,
  env: {},
  entrypoint: '',
  user: '0',
  extras: { securityOptions: ['label=disable'] },
};

/**
 * Starts the container that empties the volumes once the guard is gone. At boot, the engine removes a `--rm` container
 * without its volumes, so this one has a restart policy instead.
 */
async function startSweeper(
  guard: string,
  network: string,
  imageId: string,
  context: DeployContext,
): Promise<void> {
  const spec: Spec = {
    ...TOOLS,
    // Without a holder, it would be a job for which a deploy waits.
    labels: { [REHEARSAL_LABEL]: network, [HOLDER_LABEL]: '' },
    extras: {
      ...TOOLS.extras,
      networks: [{ network }],
      dnsServers: ['127.0.0.1'],
      hostConfig: { VolumesFrom: [guard] },
    },
  };
  const script = `read < /dev/tcp/${guard.slice(0, 12)}/${GUARD_PORT}; find ${REHEARSAL_DIRECTORY} -mindepth 2 -delete`;
  const oneOff = { command: ['bash', '-c', script] };
  const id = await createOneOff(
    { node: `sweeper-${network.slice(-8)}`, role: 'plain', spec, imageId, oneOff },
    context,
  );
  await context.engine.setRestartPolicy(id, 'on-failure:3');
  await context.engine.start(id);
}

export const guardPath = (volume: number) => `${REHEARSAL_DIRECTORY}/${volume}`;

type Place = Pick<DeployContext, 'name' | 'engine' | 'clock'>;

/** Removes the networks, containers and empty volumes of killed rehearsals. Call it under the cluster's lock. */
export async function removeAbandonedRehearsals(place: Place & Pick<DeployContext, 'all'>): Promise<void> {
  const guards = place.all.filter(({ labels, state }) => GUARD_LABEL in labels && state === 'running');
  for (const { name, labels } of await place.engine.networks()) {
    if (
      labels[CLUSTER_LABEL] === place.name &&
      REHEARSAL_LABEL in labels &&
      !guards.some((each) => each.labels[REHEARSAL_LABEL] === name)
    )
      await removeSandbox(name, place);
  }
}

async function removeSandbox(network: string, place: Place): Promise<void> {
  const { engine } = place;
  await removeLabeled(REHEARSAL_LABEL, network, place);
  // Its own command and another's cleanup may both be here.
  await engine.removeNetwork(network).catch(async (error: unknown) => {
    if (await engine.network(network)) throw error;
  });
}
