/** Runs the program of `@rollcall/backup` in one-off containers. */

import { randomBytes } from 'node:crypto';
import {
  BACKUP_ERRORS,
  type BackupErrorCode,
  parseOutcome,
  REPOSITORY_DIRECTORY,
  type Result,
  type Subcommand,
} from '@rollcall/backup';
import { LOCK_NOTICE, READY_NOTICE } from '@rollcall/backup/internal';
import type { AttachedProcess } from '../../engine/processes.ts';
import { createOneOff } from '../../execute/containers.ts';
import type { StepContext } from '../../execute/step-context.ts';
import type { DesiredContainer, Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { specInLabels } from '../../model/labels.ts';
import { volumeSource } from '../../model/mounts.ts';
import { BACKUP_PROGRAM } from '../../model/own-images.ts';
import type { DriverContext } from '../../plan/driver.ts';
import type { DeployContext } from '../../state/context.ts';
import { commandLine, msg, suggest, type Text } from '../../support/message.ts';
import { repositorySpec } from './spec.ts';

type Template = Pick<DesiredContainer, 'spec' | 'imageId'>;

/** Feeds the program, or takes some of its output. @returns the rest, which includes its outcome */
export type Streaming = (program: AttachedProcess, id: string) => AttachedProcess['output'];

/** How an earlier version of the program rejects a subcommand that it lacks. */
const OUTDATED = /are invalid: (app$|expected verify)|ERR_PARSE_ARGS|ENOENT.*secrets\/rollcall-backup/;

const DETAIL_LINES_MAX = 15;
const NO_CLIENT = /spawn (psql|pg_|mysql|mariadb)\S* ENOENT/;

export class BackupFailure extends CliError {
  readonly reason: BackupErrorCode;
  /** What the program has reported after the cause. */
  readonly details: readonly string[];
  /** The program is of an earlier version, which lacks the subcommand. */
  readonly isOutdated: boolean;

  /**
   * @param output the program's message, which quotes other programs
   * @param job the service of the backup node
   */
  constructor(
    subcommand: Subcommand,
    service: string | undefined,
    reason: BackupErrorCode,
    output: string,
    job = `backup-${service}`,
  ) {
    const cause = BACKUP_ERRORS[reason];
    const details = (output.startsWith(cause) ? output.slice(cause.length + 1) : output)
      .split('\n')
      .map((line) => line.replace(/\p{Cc}/gu, ' ').trim())
      .filter(Boolean);
    const actions: Partial<Record<Subcommand, string>> = {
      backup: `the backup of ${service} failed`,
      receive: `cannot restore ${service}`,
      load: `cannot restore ${service}`,
      compare: `cannot restore ${service}`,
      export: `cannot export ${service}`,
      guard: 'cannot rehearse',
      observe: `cannot examine the copy of ${service}`,
    };
    const what = actions[subcommand] ?? `cannot use the backups${service ? ` of ${service}` : ''}`;
    super('BACKUP_FAILED', `${what}: ${cause}`, {
      advice: [
        ...details.slice(-DETAIL_LINES_MAX).map((line) => `  ${line}`),
        ...adviceFor(reason, output, job, service),
      ],
    });
    this.reason = reason;
    this.details = details;
    this.isOutdated = OUTDATED.test(output);
  }
}

function adviceFor(reason: BackupErrorCode, output: string, job: string, service = 'SERVICE'): Text[] {
  if (OUTDATED.test(output))
    return [msg`The server has an earlier version of Rollcall. Run ${suggest('upgrade')}.`];
  const force = suggest(`backup ${service} --force`);
  const choice = msg`To get the saved data back, run ${suggest(`restore ${service}`)}. If this server has the right data, run ${force}.`;
  const again = `backup ${service}`;
  const restic = (words: string) => msg`  ${commandLine(`exec ${job} -- ${BACKUP_PROGRAM} restic ${words}`)}`;
  const advice: Partial<Record<BackupErrorCode, Text | Text[]>> = {
    DAMAGED: [
      'Find out what has damaged the storage, such as a lifecycle rule. Then list the damage, and run any `repair packs` that it suggests:',
      restic('check --read-data'),
      'The next two commands save the lost data again. The backup still fails if earlier snapshots are damaged.',
      restic('repair index'),
      msg`  ${commandLine('backup')}`,
      'In that case, list those snapshots, and remove them:',
      restic('repair snapshots --dry-run'),
      restic('forget SNAPSHOT'),
      msg`  ${commandLine('backup')}`,
    ],
    TEST_FAILED: msg`Fix the cause in ${service} or its image, and repeat the test with ${suggest(again)}. To see what can be restored now, run ${suggest(`restore ${service} --check --partial`)}.`,
    TEST_LOW_SPACE: msg`Free some space, and repeat the test with ${suggest(again)}. To go without it, set x-rollcall.backup.restore-test to never.`,
    LOAD_FAILED:
      'To load what can be loaded of a PostgreSQL or MySQL dump, and list the rest, add --partial.',
    DATA_LOST: [
      `Check that ${service} keeps its data in a volume. A custom restore command must log in, read stdin, and exit with an error if it fails.`,
      'If the data has expired or is not needed, a restore with --partial accepts the result.',
    ],
    NOT_COMPARED:
      'The dump must also work on the restored server, which has no network. A restore with --partial goes without the comparison.',
    WRONG_PASSWORD:
      "Check x-rollcall.backup.password. To change a repository's password, run `restic key add` first.",
    KEY_MISMATCH:
      "This happens if two apps create a repository at once. Move the file with that ID out of the repository's keys directory, keep it, and try again.",
    UNREACHABLE:
      'Check x-rollcall.backup.repository. Containers on the server must be able to connect to it.',
    ACCESS_DENIED:
      'Check the credentials under x-rollcall.backup, and their permissions. An ssh-key must have no passphrase.',
    UNTRUSTED:
      'Check x-rollcall.backup.ca, or known-hosts for SFTP: the output of `ssh-keyscan -p PORT HOST`.',
    NO_REPOSITORY: msg`Check x-rollcall.backup.repository, and that its disk is mounted. If it was deleted on purpose, ${force} creates a new one.`,
    LOCKED: 'Try again when the other restic command has finished.',
    NO_SPACE: 'Free some space in the repository or on the server.',
    DUMP_FAILED: NO_CLIENT.test(output)
      ? `The image of ${service} lacks that program. Check that x-rollcall.backup.services.${service} names the right kind of database.`
      : `Check that ${service} is running, and that it accepts the login in its environment.`,
    FOREIGN_HISTORY: choice,
    BECAME_EMPTY: choice,
    BECAME_DAMAGED: choice,
  };
  return [advice[reason] ?? []].flat();
}

/** Runs the program until it exits, or stops it on an interruption. The engine removes its container. */
async function startBackupProgram(
  { spec, imageId }: Template,
  args: readonly string[],
  context: DeployContext,
  streaming: Streaming = ({ output }) => output,
): Promise<{ exitCode: number; output: string }> {
  const { engine, signal } = context;
  const id = await createOneOff(
    {
      node: `backup-run-${randomBytes(4).toString('hex')}`,
      role: 'backend',
      spec: { ...spec, entrypoint: '' },
      imageId,
      oneOff: { command: [BACKUP_PROGRAM, ...args], attachment: { hasTerminal: false, holder: '' } },
    },
    context,
  );
  // restic removes its lock when it is stopped. If the engine fails, so does the output below.
  const stop = () => void engine.stop(id).catch(() => {});
  try {
    const program = await engine.processes.start(id, { hasTerminal: false, signal });
    signal.addEventListener('abort', stop);
    if (signal.aborted) stop();
    const chunks = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
    for await (const { stream, bytes } of streaming(program, id)) {
      chunks[stream].push(bytes);
      const holder = String(bytes).split(LOCK_NOTICE)[1]?.split('\n')[0];
      if (holder) await releaseLock(holder, context);
    }
    const exitCode = await program.exitCode();
    signal.throwIfAborted();
    return { exitCode, output: `${Buffer.concat(chunks.stderr)}\n${Buffer.concat(chunks.stdout)}`.trim() };
  } catch (error) {
    await engine.remove(id);
    throw error;
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

/** Only the service whose backup has left a lock can tell that it is stale. That may belong to another app. */
async function releaseLock(
  holder: string,
  { engine, all: containers, progress }: DeployContext,
): Promise<void> {
  progress.waiting(`the backup repository, which is locked by ${holder}`);
  const node = containers.find(({ state, labels }) => {
    const spec = state === 'running' ? specInLabels(labels) : undefined;
    return spec?.backup && spec.extras?.hostname === holder;
  });
  if (node) await engine.exec(node.id, [BACKUP_PROGRAM, 'unlock']);
}

/** @throws BackupFailure */
export async function runBackupProgram<S extends Subcommand>(
  template: Template,
  subcommand: S,
  args: readonly string[],
  context: DeployContext,
  streaming?: Streaming,
): Promise<Result<S>> {
  const { exitCode, output } = await startBackupProgram(
    template,
    [subcommand, ...args, '--json'],
    context,
    streaming,
  );
  const outcome = parseOutcome(subcommand, output);
  if (outcome && 'result' in outcome) return outcome.result;
  const { code = 'FAILED', message = `${output}\nIt exited with code ${exitCode}.` } = outcome?.error ?? {};
  throw new BackupFailure(
    subcommand,
    template.spec.backup?.service,
    code,
    withServerPaths(message, template.spec),
    template.spec.service,
  );
}

export interface BegunProgram<S extends Subcommand> {
  /** That of its container. */
  readonly id: string;
  /** The program runs until this is closed. */
  readonly stdin: AttachedProcess['stdin'];
  readonly result: Promise<Result<S>>;
}

/** Resolves once the program has reported that it is ready. @throws BackupFailure */
export function beginBackupProgram<S extends 'guard' | 'observe'>(
  template: Template,
  subcommand: S,
  args: readonly string[],
  context: DeployContext,
): Promise<BegunProgram<S>> {
  return new Promise((resolve, reject) => {
    const result: Promise<Result<S>> = runBackupProgram(
      template,
      subcommand,
      args,
      context,
      async function* ({ stdin, output }, id) {
        for await (const frame of output) {
          if (frame.bytes.includes(READY_NOTICE)) resolve({ id, stdin, result });
          else yield frame;
        }
      },
    );
    result.catch(reject);
  });
}

/** restic only knows where a directory is mounted. */
export function withServerPaths(message: string, backup: Spec): string {
  return message.replaceAll(REPOSITORY_DIRECTORY, (mount) => repositoryDirectory(backup) || mount);
}

export function repositoryDirectory({ volumes }: Spec): string | undefined {
  return volumeSource(volumes?.[REPOSITORY_DIRECTORY] ?? '');
}

/** Runs a subcommand that only concerns the repository. It needs no cluster. @throws BackupFailure */
export async function openRepository<S extends 'list' | 'verify'>(
  subcommand: S,
  backup: Spec,
  context: DriverContext | StepContext,
): Promise<Result<S>> {
  const base = repositorySpec(backup);
  const spec = {
    ...base,
    ...(!(await context.engine.network(context.name)) && {
      extras: { ...base.extras, hostConfig: { NetworkMode: 'bridge' } },
    }),
  };
  const image = { role: 'plain', spec, imageId: undefined } as const;
  const imageId = await ('imageOf' in context ? context.imageOf(image) : context.driver.imageFor(image));
  return await runBackupProgram({ spec, imageId }, subcommand, [], context);
}

/** Lists the app's snapshots, newest first. It changes nothing. @throws BackupFailure */
export async function listSnapshots(backup: Spec, context: DriverContext): Promise<Result<'list'>> {
  const directory = repositoryDirectory(backup);
  // A mount would create it.
  if (directory && !(await context.engine.hostFiles.exists(directory)))
    return { exists: false, snapshots: [] };
  return await openRepository('list', backup, context);
}
