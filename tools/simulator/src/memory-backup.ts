/** The program of packages/backup. A dump is a copy of the files in the database's volumes. */
import {
  type BackupConfig,
  type BackupErrorCode,
  CONFIG_FILE,
  FILES_DIRECTORY,
  isDump,
  type Outcome,
  type Snapshot,
  STATE_DIRECTORY,
  type Subcommand,
} from '@rollcall/backup';
import { CLUSTER_LABEL } from '@rollcall/deploy';
import { BACKUP_PROGRAM } from '../../../packages/deploy/src/model/own-images.ts';
import type { Action, Files, HostState, MemoryContainer, SavedSnapshot } from './host-state.ts';
import { MemoryFiles } from './memory-files.ts';
import { swapProgram } from './memory-swap.ts';

/** As in lineage.ts. */
interface Identity extends Pick<Snapshot, 'origin' | 'lineage'> {
  readonly follows?: string;
}

const ACTION_MS = 200;
const IDENTITY_FILE = `${STATE_DIRECTORY}/lineage.json`;
const DONE = { result: { summary: 'done' } };

const failure = (code: BackupErrorCode) => ({ error: { code, message: code } });
const action = (run: (host: HostState) => Outcome<Subcommand> | undefined): Action => ({
  takesMs: ACTION_MS,
  run,
});

/** @returns undefined for a container that runs something else */
export function backupProgram(host: HostState, container: MemoryContainer): Action[] | undefined {
  const [program, subcommand, first = '', second] =
    container.desired?.oneOff?.command.filter((word) => !word.startsWith('--')) ?? [];
  if (program !== BACKUP_PROGRAM) return undefined;
  if (subcommand === 'swap') return swapProgram(host, container, JSON.parse(first));
  const config: BackupConfig = JSON.parse(container.files[CONFIG_FILE] ?? '');
  const named = host.snapshots.find(({ id, service }) => id === first && service === config.service);
  switch (subcommand) {
    case 'list':
      return [action(({ snapshots }) => ({ result: { exists: true, snapshots: [...snapshots] } }))];
    case 'verify':
      return [action(({ snapshots }) => ({ result: { isCreated: false, snapshots: [...snapshots] } }))];
    case 'backup':
      return [action((now) => backUp(now, container, config, first))];
    case 'adopt': {
      const follows = second ?? latestOf(host, config)?.id;
      const identity = { ...identityOf(host, container), lineage: named?.lineage ?? `${host.now}`, follows };
      return writing(container, { [IDENTITY_FILE]: JSON.stringify(identity) });
    }
    case 'fetch':
      if (!named) return [action(() => failure('NO_SNAPSHOT'))];
      return writing(
        container,
        isDump(named.kind) ? { '/dump': JSON.stringify(named.files) } : named.files,
        second,
      );
    case 'load': {
      const dump = new MemoryFiles(host, container).read(`${first}/dump`);
      if (!dump) return [action(() => failure('LOAD_FAILED'))];
      return writing(serverOf(host, container), JSON.parse(dump));
    }
    case 'compare': {
      const dump: Files = JSON.parse(new MemoryFiles(host, container).read(`${first}/dump`) ?? '{}');
      const server = new MemoryFiles(host, serverOf(host, container));
      const isWhole = Object.entries(dump).every(([path, text]) => server.read(path) === text);
      return [action(() => (isWhole ? DONE : failure('DATA_LOST')))];
    }
    default:
      throw new Error(`the subcommand ${subcommand} is not simulated`);
  }
}

/** The scratch database whose network a client shares. */
function serverOf(host: HostState, { desired }: MemoryContainer): MemoryContainer {
  return host.get(String(desired?.spec.extras?.hostConfig?.['NetworkMode']).replace('container:', ''));
}

/** Has a container write one file at a time. */
function writing(writer: MemoryContainer, files: Files, directory = ''): Action[] {
  const writes = Object.entries(files).map(([path, text]) =>
    action((host) => {
      if (host.find(writer.id)?.state !== 'running') return failure('LOAD_FAILED');
      new MemoryFiles(host, writer).write(directory + path, text);
      return undefined;
    }),
  );
  return [...writes, action(() => DONE)];
}

function latestOf({ snapshots }: HostState, { service }: BackupConfig): SavedSnapshot | undefined {
  return snapshots.find((each) => each.service === service);
}

/** The time stands in for a random ID. */
function identityOf(host: HostState, container: MemoryContainer): Identity {
  const stored = new MemoryFiles(host, container).read(IDENTITY_FILE);
  return stored ? JSON.parse(stored) : { origin: `${host.now}`, lineage: `${host.now}` };
}

function backUp(
  host: HostState,
  container: MemoryContainer,
  config: BackupConfig,
  reason: string,
): Outcome<'backup'> {
  const { service, source } = config;
  const [identity, latest, own] = [
    identityOf(host, container),
    latestOf(host, config),
    new MemoryFiles(host, container),
  ];
  const { origin, lineage, follows } = identity;
  own.write(IDENTITY_FILE, JSON.stringify(identity));
  if (latest && latest.origin !== origin && latest.id !== follows) return failure('FOREIGN_HISTORY');
  const files = isDump(source.kind) ? dumpOf(host, config) : own.tree(FILES_DIRECTORY);
  if (!files) return failure('DUMP_FAILED');
  const bytes = Object.values(files).join('').length;
  const isEmpty = bytes === 0;
  if (isEmpty && latest?.lineage === lineage && !latest.isEmpty) return failure('BECAME_EMPTY');
  const id = String(host.snapshots.length).padEnd(64, 'b');
  const time = new Date(host.now).toISOString();
  const snapshot = { id, time, service, kind: source.kind, reason, bytes, isEmpty, origin, lineage };
  host.snapshots = [{ ...snapshot, files }, ...host.snapshots];
  return { result: { snapshot, warnings: [] } };
}

function dumpOf(host: HostState, { app, service }: BackupConfig): Files | undefined {
  const server = host.all.find(
    ({ state, labels, desired }) =>
      state === 'running' &&
      labels[CLUSTER_LABEL] === app &&
      desired?.spec.service === service &&
      !desired.oneOff,
  );
  return server && new MemoryFiles(host, server).tree('');
}
