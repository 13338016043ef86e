/** The operations that backups add to a plan. */

import { isDeepStrictEqual } from 'node:util';
import { type BackupConfig, CONFIG_FILE, type Snapshot } from '@rollcall/backup';
import type { ExecConnection } from '@rollcall/docker';
import type { StepContext } from '../../execute/step-context.ts';
import { isDump } from '../../model/built-in.ts';
import { type FoundContainer, isLive } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { BACKUP_PROGRAM } from '../../model/own-images.ts';
import type { DeployContext } from '../../state/context.ts';
import { runningImageId } from '../../state/releases/running-image.ts';
import { containersOf, serviceContainers } from '../../state/workload.ts';
import { msg, suggest } from '../../support/message.ts';
import { reportBackups } from '../monitor/client.ts';
import { type Backup, runningWorkload } from './deployed.ts';
import { BackupFailure, openRepository, runBackupProgram } from './program.ts';
import { BACKUP_SECRET, type BackupSpec, backupSpec, databaseSource } from './spec.ts';

const FOR_DEPLOY = ['--reason', 'deploy'];
export const SKIP_ADVICE = 'To deploy without this backup, add --skip-backup.';

/** @throws BackupFailure */
export async function takeBackup(
  template: { readonly spec: BackupSpec; readonly imageId: string },
  options: readonly string[],
  context: DeployContext,
): Promise<Snapshot> {
  const { progress } = context;
  const { service } = template.spec.backup;
  progress.waiting(`the backup of ${service}`);
  const { snapshot, warnings, hasFailedTest } = await runBackupProgram(template, 'backup', options, context);
  progress.done(service, `backed up as ${snapshot.id.slice(0, 8)}`);
  for (const warning of warnings) progress.warn(`${service}: ${warning}`);
  // A success would resolve the alert.
  if (hasFailedTest)
    progress.warn(msg`the backups of ${service} need a repair. Run ${suggest(`backup ${service}`)}.`);
  else await reportBackups({ [template.spec.service]: Date.parse(snapshot.time) }, context);
  return snapshot;
}

/** Opens or creates the repository, unless a backup node already uses it. @throws CliError `BACKUP_FAILED` */
export async function verifyRepository(backup: Backup, context: StepContext): Promise<void> {
  const { progress, containers } = context;
  if (await hasSameRepository(backup, containers, context)) return;
  progress.waiting('the backup repository');
  const { isCreated } = await openRepository('verify', backup.spec, context).catch(
    advising('Nothing was changed.'),
  );
  progress.done(
    'backups',
    isCreated
      ? 'repository created; keep its password in a safe place, because nothing else opens it'
      : 'repository opened',
  );
  if (isCreated)
    progress.note(
      'the repository is new and empty; if you expected earlier backups, correct x-rollcall.backup.repository',
    );
}

const configVersion = ({ secrets }: BackupSpec) => secrets?.[BACKUP_SECRET] ?? '';

function configOf(spec: BackupSpec, secrets: DeployContext['secrets']): BackupConfig {
  return JSON.parse(String(secrets.get(configVersion(spec))));
}

async function hasSameRepository(
  { spec }: Backup,
  nodes: readonly FoundContainer[],
  { engine, secrets }: DeployContext,
): Promise<boolean> {
  const wanted = configOf(spec, secrets).repository;
  for (const { id } of nodes.filter((each) => each.spec?.backup)) {
    const config = await engine.readFile(id, CONFIG_FILE);
    if (config && isDeepStrictEqual(JSON.parse(config).repository, wanted)) return true;
  }
  return false;
}

/** Finds a wrong login or command now. Trouble with a repository that worked before is only a warning. */
export async function tryNewBackup(backup: Backup, context: StepContext): Promise<void> {
  const isKnown = await hasSameRepository(backup, containersOf(backup, context.containers), context);
  try {
    const { id, service } = await takeBackup(
      { ...backup, imageId: await context.imageOf(backup) },
      FOR_DEPLOY,
      context,
    );
    if (context.journal.started.size + context.journal.migrations.size === 0)
      context.journal.snapshots.set(service, id);
  } catch (error) {
    if (!(error instanceof BackupFailure)) throw error;
    if (!isKnown || ['DUMP_FAILED', 'BAD_CONFIG'].includes(error.reason)) throw error.withAdvice(SKIP_ADVICE);
    context.progress.warn(`${error.message}. The deploy continues.`);
  }
}

/** Backs up a service with the client, address, login and volumes that it has before the deploy. */
export async function backUpBefore(backup: Backup, event: string, context: StepContext): Promise<void> {
  const { service, kind } = backup.spec.backup;
  const old = runningWorkload(service, context);
  const containers = serviceContainers(context);
  if (!old || (isDump(kind) && !containersOf(old, containers).some(isLive))) {
    throw new CliError('BACKUP_FAILED', `${service} is not running, so it cannot be backed up ${event}`);
  }
  const spec = backupSpec(
    backup.spec,
    old.spec,
    containers.flatMap((each) => each.spec ?? []),
    context.name,
  );
  const resolve = async () => {
    if (!isDump(kind)) return await context.imageOf(backup);
    const node = runningWorkload(backup.service, context);
    if (node?.spec.image === spec.image) return node.imageId;
    // A pull or a build may have moved the name to the new image.
    const hasName = await runningImageId(containersOf(old, containers), spec.image, context.engine);
    return await context.imageOf({
      role: 'backend',
      spec: { ...spec, image: hasName ? spec.image : old.imageId },
      imageId: undefined,
    });
  };
  const config = configOf(spec, context.secrets);
  if (kind === 'postgres' || kind === 'mysql') config.source = databaseSource(kind, old.spec);
  const secrets = new Map(context.secrets).set(configVersion(spec), Buffer.from(JSON.stringify(config)));
  const { id } = await takeBackup({ spec, imageId: await resolve() }, FOR_DEPLOY, { ...context, secrets });
  context.journal.snapshots.set(service, id);
}

export function advising(advice: string) {
  return (error: unknown): never => {
    throw error instanceof CliError ? error.withAdvice(advice) : error;
  };
}

/** Holds the locks of the nodes' schedules, so that a due backup starts late. They are free again if the CLI dies. */
export class BackupHold {
  readonly #nodes: readonly FoundContainer[];
  readonly #connections: ExecConnection[] = [];

  constructor(nodes: readonly FoundContainer[]) {
    // The nodes of one service share a lock.
    this.#nodes = [...new Map(nodes.map((each) => [each.service, each])).values()];
  }

  /** Resolves when their current backups have finished. */
  async take({ engine, progress, signal }: DeployContext): Promise<void> {
    signal.addEventListener('abort', () => this.release(), { once: true });
    for (const { id, spec } of this.#nodes) {
      progress.waiting(`a running backup of ${spec?.backup?.service}`);
      const connection = await engine.openExec(id, [BACKUP_PROGRAM, 'hold']);
      if (!connection) continue;
      this.#connections.push(connection);
      signal.throwIfAborted();
      // The program prints a line when it has the lock. If its node stops instead, so does the backup.
      await new Promise((resolve) => {
        for (const event of ['data', 'end', 'close', 'error']) connection.on(event, resolve);
      });
      connection.unref();
    }
  }

  release(): void {
    for (const connection of this.#connections.splice(0)) connection.destroy();
  }
}
