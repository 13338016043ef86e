/** A copy of a database's container, without a network, into which a dump is loaded. */
import { createOneOff } from '../../execute/containers.ts';
import type { StepContext } from '../../execute/step-context.ts';
import type { FoundContainer, Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { type ImageConfig, variablesOf } from '../../model/image-config.ts';
import { HOLDER_LABEL } from '../../model/one-off.ts';
import type { Workload } from '../../state/workload.ts';
import { poll } from '../../support/async.ts';
import { lastLines, untilPlainReady } from '../../verify/readiness/plain.ts';
import { SCRATCH_LABEL } from './record.ts';

const POLL_MS = 1_000;
/** A database has much to flush after a load. */
const STOP_SECONDS = 300;
/** The last two are those of SIGINT and SIGTERM. */
const CLEAN_EXITS = [0, 130, 143];

/** The mounts of a scratch database, as a spec has them. */
export interface ScratchMounts {
  readonly volumes: Record<string, string>;
  readonly subpaths: Record<string, string>;
}

/**
 * Starts the database in a new container, runs `work`, stops it cleanly, and removes the container.
 *
 * @throws CliError also `RESTORE_FAILED`
 */
export async function withScratchDatabase<T>(
  workload: Workload,
  mounts: ScratchMounts,
  context: StepContext,
  work: (id: string, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { name, engine } = context;
  const imageId = await context.imageOf(workload);
  const spec = scratchSpec(workload, mounts, (await engine.finishedImage(imageId))?.config ?? {}, name);
  const node = `${workload.service}-scratch`;
  const command = spec.command?.slice(spec.extras?.entrypointArguments?.length) ?? [];
  const desired = { node, role: 'plain', spec, imageId, oneOff: { command } } as const;
  const id = await createOneOff(desired, context);
  const container: FoundContainer = {
    ...desired,
    ...{
      id,
      slot: id,
      name: node,
      service: undefined,
      state: 'running',
      createdAt: new Date(),
      networks: [],
      mounts: [],
    },
  };
  const rejectCrash = async () => {
    const { exitCode } = await engine.life(id);
    if (!CLEAN_EXITS.includes(exitCode))
      throw new CliError('RESTORE_FAILED', `${node} exited with code ${exitCode}`, {
        advice: await lastLines(container, context),
      });
  };

  await engine.start(id);
  await untilPlainReady(container, { mustBeHealthy: true }, context);
  const over = new AbortController();
  const signal = AbortSignal.any([context.signal, over.signal]);
  // Its client would keep waiting for a database that has crashed. A custom command may shut it down.
  const hasCrashed = async () => !CLEAN_EXITS.includes((await engine.life(id)).exitCode);
  const [outcome] = await Promise.allSettled([
    work(id, signal).finally(() => over.abort()),
    poll({ ...context, signal }, { everyMs: POLL_MS }, hasCrashed).then(() => over.abort()),
  ]);
  await rejectCrash();
  if (outcome.status === 'rejected') throw outcome.reason;
  await engine.stop(id);
  await rejectCrash();
  await engine.remove(id);
  return outcome.value;
}

/** It has nothing that leads to or from another container, including the labels by which a proxy would find it. */
function scratchSpec(
  { service, role, spec }: Workload,
  { volumes, subpaths }: ScratchMounts,
  image: ImageConfig,
  cluster: string,
): Spec {
  const {
    networks: _networks,
    logOptions: _logOptions,
    extras: { logDriver: _logDriver, ...extras } = {},
    ...settings
  } = spec;
  const { VolumesFrom, PidMode, IpcMode, UTSMode, Links, ...hostConfig } = extras.hostConfig ?? {};
  const { hostname = service, aliases = [] } = extras;
  const line =
    role === 'backend' && !spec.command && { ...variablesOf(image), ...spec.env }['ROLLCALL_COMMAND'];
  return {
    ...settings,
    command: spec.command ?? (spec.entrypoint === undefined ? (image.Cmd ?? []) : []),
    ...(line && { entrypoint: '', command: ['/bin/sh', '-c', `exec ${line}`] }),
    volumes,
    hosts: Object.fromEntries([service, hostname, ...aliases].map((host) => [host, ['127.0.0.1']])),
    // Without a holder, a deploy would wait for it as for a job.
    labels: { [SCRATCH_LABEL]: cluster, [HOLDER_LABEL]: '' },
    extras: {
      ...extras,
      hostname,
      subpaths,
      stopSeconds: STOP_SECONDS,
      hostConfig: { ...hostConfig, NetworkMode: 'none' },
    },
  };
}
