/** Builds a snapshot's data in scratch volumes, while the app keeps running. */

import { randomBytes } from 'node:crypto';
import { basename } from 'node:path';
import type { Snapshot } from '@rollcall/backup';
import type { StepContext } from '../../execute/step-context.ts';
import { isDump } from '../../model/built-in.ts';
import type { Environment, Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { isBelow, volumeSource } from '../../model/mounts.ts';
import type { DeployContext } from '../../state/context.ts';
import type { Workload } from '../../state/workload.ts';
import { runBackupProgram } from '../backups/program.ts';
import { backedUpVolumes, repositorySpec } from '../backups/spec.ts';
import { sending } from '../backups/transfer.ts';
import { compareRestored } from './compare.ts';
import { type Part, SCRATCH_LABEL } from './record.ts';
import { type ScratchMounts, withScratchDatabase } from './scratch-database.ts';
import { runSwap, type StagedPart } from './swap.ts';

export const DOWNLOAD = '/rollcall/download';

export interface LocalFile {
  readonly path: string;
  /** The database or the path that it replaces. */
  readonly into: string | undefined;
  /** Adds a layer of gzip, even if it has one. */
  read(): AsyncIterable<Buffer>;
}

export interface RestoreTarget {
  /** The owner of the data; undefined for the certificates. */
  readonly workload: Workload | undefined;
  readonly backup: Workload;
  readonly snapshot: Snapshot;
  /** The service's newest snapshot when this one was chosen. */
  readonly latest?: Snapshot;
  /** The source instead of the snapshot, which then only has the service and its kind. `isDown` concerns the service. */
  readonly file?: LocalFile & { readonly isDown: boolean };
  /** A dump is loaded as far as possible, and any result is accepted. */
  readonly isPartial?: boolean;
}

/** @param parts those of the target's service */
export async function stage(
  { workload, backup, snapshot, file, isPartial = false }: RestoreTarget,
  parts: readonly Part[],
  context: StepContext,
): Promise<{ readonly parts: StagedPart[]; readonly summary: string }> {
  const { name, engine, progress } = context;
  const { service, id } = snapshot;
  const labels = { [SCRATCH_LABEL]: name };
  const scratch = async (suffix: string | number) => {
    const volume = `rollcall.scratch.${name}.${id.slice(0, 8)}.${suffix}`;
    await engine.volumes.ensure({ name: volume, labels });
    return volume;
  };
  const download = await scratch('download');
  const withDownload = (spec: Spec) => ({
    ...spec,
    labels,
    volumes: { ...spec.volumes, [DOWNLOAD]: `${download}:${DOWNLOAD}` },
  });
  const fetched = file
    ? await receiveFile({ ...backup, spec: withDownload(backup.spec) }, file, context)
    : await fetchSnapshot({ backup, snapshot }, withDownload, context);
  const downloaded = parts.map((part) => ({ ...part, staged: { volume: download, path: part.path } }));
  if (fetched.paths?.length) return { ...fetched, parts: narrowed(downloaded, fetched.paths) };
  if (!workload || !isDump(snapshot.kind)) return { ...fetched, parts: downloaded };

  const staged = [];
  for (const [index, part] of parts.filter(({ hasOnlyFiles }) => !hasOnlyFiles).entries())
    staged.push({ ...part, staged: { volume: await scratch(index), path: '' } });
  const mounts = await scratchMounts(workload.spec, staged, context);
  const login = rootLogin(workload.spec);
  const database = {
    ...workload,
    imageId: await context.imageOf(workload),
    spec: { ...workload.spec, env: { ...workload.spec.env, ...login } },
  };
  const clientOf = async (server: string) => ({
    spec: withDownload(clientSpec(backup.spec, server, login, mounts)),
    imageId: await context.imageOf(backup),
  });
  const loaded = await withScratchDatabase(database, mounts, context, async (server, signal) => {
    progress.waiting(`the dump of ${service} to load`);
    const args = [...(isPartial ? ['--partial'] : []), DOWNLOAD];
    return await runBackupProgram(await clientOf(server), 'load', args, { ...context, signal });
  });
  // Like the live database, a new container has only what is in the volumes, and reads any files that a command wrote.
  const compared = await withScratchDatabase(database, mounts, context, async (server, signal) =>
    compareRestored(
      { client: await clientOf(server), directory: DOWNLOAD, isUpload: file !== undefined, isPartial },
      { ...context, signal },
    ),
  );
  const omitted = [...(loaded.omitted ?? []), ...compared.omitted];
  for (const text of omitted) progress.warn(`not restored in ${service}: ${text}`);
  // The snapshot has the files of the database's other volumes.
  const report = parts.length > 1 ? await runSwap('inspect', { parts: downloaded }, context) : undefined;
  const files = downloaded
    .filter((_, index) => (report?.parts[index]?.staged ?? 'nothing') !== 'nothing')
    .filter(({ path }) => path in backedUpVolumes(backup.spec));
  for (const { path } of parts.filter(
    (part) => part.hasOnlyFiles && !files.some((each) => each.path === part.path),
  ))
    progress.done(service, `${path} is not in the backup, and stays as it is`);
  if (files.length === 0) await engine.removeVolume(download);
  const summary = [
    loaded.summary,
    ...compared.summaries,
    ...files.map(({ path }) => `the files in ${path}`),
    ...(omitted.length > 0 ? ['some parts were left out'] : []),
  ];
  return {
    summary: summary.join('; '),
    parts: [...staged.filter(({ path }) => !files.some((each) => each.path === path)), ...files],
  };
}

interface Fetched {
  readonly summary: string;
  /** Those that a file replaces. */
  readonly paths?: readonly string[];
}

/** @param withDownload mounts a volume at `DOWNLOAD` */
export async function fetchSnapshot(
  { backup, snapshot }: Pick<RestoreTarget, 'backup' | 'snapshot'>,
  withDownload: (spec: Spec) => Spec,
  context: DeployContext & Pick<StepContext, 'imageOf'>,
): Promise<Fetched> {
  context.progress.waiting(`the download of ${snapshot.service}`);
  const spec = withDownload({
    ...repositorySpec(backup.spec),
    ...(backup.spec.backup && { backup: backup.spec.backup }),
  });
  const imageId = await context.imageOf({ role: 'plain', spec, imageId: undefined });
  return await runBackupProgram({ spec, imageId }, 'fetch', [snapshot.id, DOWNLOAD], context);
}

async function receiveFile(
  backup: Workload,
  file: NonNullable<RestoreTarget['file']>,
  context: StepContext,
): Promise<Fetched> {
  const { path, into, isDown } = file;
  const args = [
    `./${basename(path)}`,
    DOWNLOAD,
    ...(into ? [`--into=${into}`] : []),
    ...(isDown ? ['--down'] : []),
  ];
  const template = { ...backup, imageId: await context.imageOf(backup) };
  const received = await runBackupProgram(template, 'receive', args, context, sending(file.read()));
  for (const warning of received.warnings)
    context.progress.warn(`${backup.spec.backup?.service}: ${warning}.`);
  return received;
}

/** Restricts the parts to these paths. Each path belongs to the innermost mount that has it. */
function narrowed(parts: readonly StagedPart[], paths: readonly string[]): StagedPart[] {
  const innermostFirst = parts.toSorted((a, b) => b.path.length - a.path.length);
  return parts.flatMap((part) => {
    if (paths.some((path) => isBelow(`${part.path}/`, path))) return part;
    const own = paths.filter(
      (path) => innermostFirst.find((each) => isBelow(`${path}/`, each.path)) === part,
    );
    return own.length > 0 ? { ...part, only: own.map((path) => path.slice(part.path.length + 1)) } : [];
  });
}

/** A backup node's spec for a scratch database, whose network and mounts it shares. */
export function clientSpec(
  backup: Spec,
  server: string,
  login: Environment,
  { volumes, subpaths }: ScratchMounts,
): Spec {
  const { hosts: _hosts, networks: _networks, env, extras, ...spec } = backup;
  return {
    ...spec,
    env: { ...env, ...login },
    volumes,
    extras: { ...extras, subpaths, hostConfig: { NetworkMode: `container:${server}` } },
  };
}

/** Only root can load all views and triggers. If its password is random anyway, the restore chooses it. */
export function rootLogin({ env }: Spec): Environment {
  const prefixes = ['MYSQL', 'MARIADB'].filter((prefix) => env[`${prefix}_RANDOM_ROOT_PASSWORD`]);
  const password = randomBytes(24).toString('hex');
  return Object.fromEntries(
    prefixes.flatMap((prefix) => [
      [`${prefix}_RANDOM_ROOT_PASSWORD`, ''],
      [`${prefix}_ROOT_PASSWORD`, password],
    ]),
  );
}

/** Gives a database scratch volumes for its data, and its other mounts read-only. */
async function scratchMounts(
  spec: Spec,
  parts: readonly (Part & Required<Pick<StagedPart, 'staged'>>)[],
  context: StepContext,
): Promise<ScratchMounts> {
  const report = await runSwap('prepare', { parts }, context);
  const volumes: Record<string, string> = {};
  const subpaths = { ...spec.extras?.subpaths };
  for (const [path, volume] of Object.entries(spec.volumes ?? {})) {
    const source = volumeSource(volume);
    if (source) volumes[path] = `${source}:${path}:ro`;
  }
  for (const [index, { path, source, staged }] of parts.entries()) {
    const live = report.parts[index]?.live;
    if (live === 'file') continue;
    delete subpaths[path];
    // The engine would give an empty volume the owner that the path has in the image.
    const keepsOwner = source.startsWith('/') || (spec.user !== undefined && live === 'directory');
    volumes[path] = `${staged.volume}:${path}${keepsOwner ? ':nocopy' : ''}`;
  }
  return { volumes, subpaths };
}

/**
 * Selects the mounts for which there is new data. One that a scratch database has left empty holds something else.
 *
 * @param dumped the services that were loaded from dumps
 * @throws CliError `RESTORE_FAILED` if a service has none
 */
export async function withNewData(
  parts: readonly StagedPart[],
  dumped: readonly string[],
  context: StepContext,
): Promise<StagedPart[]> {
  const report = await runSwap('inspect', { parts }, context);
  const filled = parts.filter(({ service, path, staged: from }, index) => {
    const { live = 'nothing', staged = 'nothing' } = report.parts[index] ?? {};
    if (dumped.includes(service) && !from?.path) return staged === 'directory';
    if (staged === 'nothing' && live !== 'nothing')
      context.progress.done(service, `${path} is not in the backup, and stays as it is`);
    if (staged === 'nothing' || live === 'nothing') return false;
    if ((live === 'file') === (staged === 'file')) return true;
    throw new CliError(
      'RESTORE_FAILED',
      `${path} of ${service} is a file only ${live === 'file' ? 'on the server' : 'in the backup'}`,
      {
        advice: `Put an empty ${live === 'file' ? 'directory' : 'file'} in its place on the server, and run the command again.`,
      },
    );
  });
  const missed = [...dumped, ...parts.map(({ service }) => service)].find(
    (name) =>
      !filled.some(({ service, staged }) => service === name && !(dumped.includes(name) && staged?.path)),
  );
  if (missed === undefined) return filled;
  throw new CliError('RESTORE_FAILED', `none of the restored data of ${missed} is in one of its volumes`, {
    advice:
      'Mount a volume at the path where the service kept its data at the time of the backup, and deploy.',
  });
}
