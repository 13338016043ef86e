/** Builds a snapshot's data in scratch volumes, while the app keeps running. */

import { randomBytes } from 'node:crypto';
import type { Snapshot } from '@rollcall/backup';
import type { StepContext } from '../../execute/step-context.ts';
import { isDump } from '../../model/built-in.ts';
import type { Environment, Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { volumeSource } from '../../model/mounts.ts';
import type { Workload } from '../../state/workload.ts';
import { runBackupProgram } from '../backups/program.ts';
import { backedUpVolumes, repositorySpec } from '../backups/spec.ts';
import { type Part, SCRATCH_LABEL } from './record.ts';
import { type ScratchMounts, withScratchDatabase } from './scratch-database.ts';
import { runSwap, type StagedPart } from './swap.ts';

const DOWNLOAD = '/rollcall/download';

export interface RestoreTarget {
  /** The owner of the data; undefined for the certificates. */
  readonly workload: Workload | undefined;
  readonly backup: Workload;
  readonly snapshot: Snapshot;
  /** The service's newest snapshot when this one was chosen. */
  readonly latest?: Snapshot;
  /** A dump is loaded as far as possible. */
  readonly isPartial?: boolean;
}

/** @param parts those of the target's service */
export async function stage(
  { workload, backup, snapshot, isPartial }: RestoreTarget,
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
  const run = async <S extends 'fetch' | 'load'>(
    template: Workload,
    subcommand: S,
    args: string[],
    spec: Spec,
    within = context,
  ) => {
    const volumes = { ...spec.volumes, [DOWNLOAD]: `${download}:${DOWNLOAD}` };
    const container = { spec: { ...spec, labels, volumes }, imageId: await context.imageOf(template) };
    return await runBackupProgram(container, subcommand, [...args, DOWNLOAD], within);
  };
  progress.waiting(`the download of ${service}`);
  const fetcher = {
    ...repositorySpec(backup.spec),
    ...(backup.spec.backup && { backup: backup.spec.backup }),
  };
  const fetched = await run(
    { ...backup, role: 'plain', spec: fetcher, imageId: undefined },
    'fetch',
    [id],
    fetcher,
  );
  const downloaded = parts.map((part) => ({ ...part, staged: { volume: download, path: part.path } }));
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
  const loaded = await withScratchDatabase(database, mounts, context, (server, signal) => {
    const { hosts: _hosts, networks: _networks, env, extras, ...spec } = backup.spec;
    progress.waiting(`the dump of ${service} to load`);
    const loader = {
      ...spec,
      env: { ...env, ...login },
      volumes: mounts.volumes,
      extras: { ...extras, subpaths: mounts.subpaths, hostConfig: { NetworkMode: `container:${server}` } },
    };
    return run(backup, 'load', isPartial ? ['--partial'] : [], loader, { ...context, signal });
  });
  const { omitted = [] } = loaded;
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
    ...files.map(({ path }) => `the files in ${path}`),
    ...(omitted.length > 0 ? ['some parts were left out'] : []),
  ];
  return {
    summary: summary.join('; '),
    parts: [...staged.filter(({ path }) => !files.some((each) => each.path === path)), ...files],
  };
}

/** Only root can load all views and triggers. If its password is random anyway, the restore chooses it. */
function rootLogin({ env }: Spec): Environment {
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
