/** Runs the journaled swap of `@rollcall/backup` in a container, which finishes without this process. */
import { posix } from 'node:path';
import { type SwapReport, type SwapRequest, swapReport } from '@rollcall/backup';
import * as v from 'valibot';
import { createOneOff } from '../../execute/containers.ts';
import { followToExit } from '../../execute/job.ts';
import type { StepContext } from '../../execute/step-context.ts';
import { CliError } from '../../model/errors.ts';
import { BACKUP_IMAGE, BACKUP_PROGRAM } from '../../model/own-images.ts';
import type { Cluster } from '../../state/cluster.ts';
import { type Part, type RestoreRecord, SCRATCH_LABEL } from './record.ts';

/** These are on a volume with replaced data, and name its cluster and its services. */
const KEPT_LABEL = 'rollcall.replaced';
const SERVICES_LABEL = 'rollcall.replaced.services';

export interface StagedPart extends Part {
  /** Only these relative paths are replaced. */
  readonly only?: string[];
  /** Where its new data is. */
  readonly staged?: { readonly volume: string; readonly path: string };
}

/** The names sort by time. */
export function keptName(cluster: string, now: Date): string {
  return `${cluster}-before-restore-${now.toISOString().replace(/[-:]|\.\d+/g, '')}`;
}

/** The volumes with the data that restores have replaced, newest first. */
export async function keptVolumes({
  name,
  engine,
}: Cluster): Promise<Pick<RestoreRecord, 'kept' | 'services'>[]> {
  return (await engine.volumes.list(`${KEPT_LABEL}=${name}`))
    .map((each) => ({ kept: each.name, services: each.labels?.[SERVICES_LABEL]?.split(',') ?? [] }))
    .sort((a, b) => b.kept.localeCompare(a.kept));
}

export async function createKept(
  { kept, services }: RestoreRecord,
  { name, engine }: Cluster,
): Promise<void> {
  await engine.volumes.ensure({
    name: kept,
    labels: { [KEPT_LABEL]: name, [SERVICES_LABEL]: services.join() },
  });
}

/** Nested mounts are kept side by side. */
const copyName = ({ service, path }: Part) => `${service}/${encodeURIComponent(path.slice(1))}`;

export function stagedFromKept(part: Part, volume: string): StagedPart {
  return { ...part, staged: { volume, path: `replaced/${copyName(part)}` } };
}

interface SwapOptions extends Pick<SwapRequest, 'checksSpace'> {
  readonly parts: readonly StagedPart[];
  readonly kept?: string;
}

/** @throws CliError `RESTORE_FAILED` */
export async function runSwap(
  action: SwapRequest['action'],
  { parts, kept, checksSpace }: SwapOptions,
  context: StepContext,
): Promise<SwapReport> {
  const { name, engine } = context;
  const writes = action === 'apply' || action === 'revert';
  const volumes: Record<string, string> = {};
  const mount = (source: string | undefined, path: string, isWritable: boolean) => {
    if (source) volumes[path] = `${source}:${path}${isWritable ? '' : ':ro'}`;
    return path;
  };
  const request: SwapRequest = {
    action,
    checksSpace,
    kept: mount(kept, '/kept', writes),
    parts: parts.map(({ staged, ...part }, index) => ({
      name: copyName(part),
      live: posix.join(mount(part.source, `/live/${index}${part.path}`, writes), part.subpath, '.'),
      staged: posix.join(mount(staged?.volume, `/staged/${index}`, action === 'prepare'), staged?.path ?? ''),
      spared: part.spared,
      only: part.only,
    })),
  };
  const spec = {
    image: BACKUP_IMAGE,
    env: {},
    entrypoint: '',
    user: '0',
    volumes,
    labels: { [SCRATCH_LABEL]: name },
    // SELinux may reserve a mount for the service's own container.
    extras: { hostConfig: { NetworkMode: 'none' }, securityOptions: ['label=disable'] },
  };
  const imageId = await context.imageOf({ role: 'plain', spec, imageId: undefined });
  const oneOff = { command: [BACKUP_PROGRAM, 'swap', JSON.stringify(request)] };
  context.signal.throwIfAborted();
  const id = await createOneOff({ node: 'restore-swap', role: 'plain', spec, imageId, oneOff }, context);
  // This continues the swap after a reboot.
  if (writes) await engine.setRestartPolicy(id, 'on-failure:3');
  await engine.start(id);
  const lines: string[] = [];
  const exitCode = await followToExit(id, context, (line) => lines.push(line));
  context.signal.throwIfAborted();
  await engine.remove(id);
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), swapReport), lines.at(-1));
  if (parsed.success && !parsed.output.error) return parsed.output;
  const reason = parsed.success
    ? parsed.output.error?.replace(/\/live\/\d+/g, '')
    : `its container exited with code ${exitCode} and without a report, as it does on a full disk`;
  throw new CliError(
    'RESTORE_FAILED',
    `could not ${action === 'revert' ? 'put the old data back' : 'replace the data'}: ${reason}`,
    {
      advice: parsed.success ? [] : lines.map((line) => `  ${line}`),
    },
  );
}
