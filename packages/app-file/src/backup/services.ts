/** Turns `x-rollcall.backup` into built-in services. */
import {
  type BackupConfig,
  REPOSITORY_DIRECTORY,
  type RepositoryConfig,
  type Source,
} from '@rollcall/backup';
import {
  BACKUP_SECRET,
  type BackupEntry,
  backupSpec,
  builtInName,
  CERTIFICATE_STORE,
  databaseSource,
  repositorySpec,
  SERVER_HOST,
  type SecretTexts,
  type Spec,
  scheduleVariables,
} from '@rollcall/deploy';
import { certificatesVolume } from '@rollcall/drivers';
import type { App, BuiltIn } from '../file/app.ts';
import { type BackupKeys, CERTIFICATES } from '../file/backup-keys.ts';
import { withoutEmpty } from '../file/values.ts';
import { type Content, contentOrFile, type Files, PEM_CERTIFICATE } from '../specs/content-or-file.ts';

const DEFAULT_SCHEDULE = '0 3 * * *';
const DEFAULT_KEEP = { daily: 7, weekly: 4, monthly: 6 };
const DEFAULT_TIMEOUT_SECONDS = 6 * 3600;
/** restic needs this time to remove its lock. */
const GRACE_SECONDS = 30;

/**
 * @param specs those of the app's services
 * @param taken the names that a built-in service cannot have
 * @throws CliError `APP_FILE_INVALID`
 */
export async function backupServices(
  app: App,
  project: Files,
  specs: readonly Spec[],
  taken: readonly string[],
): Promise<BuiltIn[]> {
  const { backup: keys, https } = app.cluster;
  if (!keys?.repository) return [];
  const {
    schedule: cron = DEFAULT_SCHEDULE,
    timezone,
    timeout: timeoutSeconds = DEFAULT_TIMEOUT_SECONDS,
    keep = DEFAULT_KEEP,
    'restore-test': restoreTest,
  } = keys;
  const repository = await readRepository(keys, project);
  const env = scheduleVariables({ cron, timezone, timeoutSeconds, graceSeconds: GRACE_SECONDS });
  const base = repositorySpec({ env, ...repositoryRoute(repository) });
  const builtIn = (backup: BackupEntry, source: Source, target: Spec): BuiltIn => {
    const own = { ...base, service: builtInName(`backup-${backup.service}`, taken), backup };
    const config = {
      app: app.name,
      service: backup.service,
      repository,
      keep: withoutEmpty(keep),
      source,
      ...(restoreTest && { restoreTest }),
    };
    return { spec: backupSpec(own, target, specs, app.name), files: configFile(config) };
  };
  const services = Object.entries(keys.services ?? {}).flatMap(([service, entry]) => {
    const target = specs.find((each) => each.service === service);
    if (!target || entry.kind === 'none') return [];
    const source = entry.kind === 'custom' ? entry : namedSource(entry.kind, target);
    return [builtIn({ service, kind: entry.kind }, source, target)];
  });
  if (!https) return services;
  const volumes = certificateVolumes(app.name);
  return [
    ...services,
    builtIn({ service: CERTIFICATES, kind: 'certificates' }, { kind: 'volumes' }, { ...base, volumes }),
  ];
}

export function certificateVolumes(app: string): Record<string, string> {
  return { [CERTIFICATE_STORE]: `${certificatesVolume(app)}:${CERTIFICATE_STORE}` };
}

/** What `listSnapshots` needs for an app that is not deployed; undefined if its backups are off. */
export async function repositoryAccess(
  app: App,
  project: Files,
): Promise<{ spec: Spec; secrets: SecretTexts } | undefined> {
  if (!app.cluster.backup?.repository) return undefined;
  const repository = await readRepository(app.cluster.backup, project);
  return {
    spec: repositorySpec({ ...repositoryRoute(repository), secrets: { [BACKUP_SECRET]: BACKUP_SECRET } }),
    // A list covers all services.
    secrets: configFile({
      app: app.name,
      service: app.name,
      repository,
      keep: {},
      source: { kind: 'volumes' },
    }),
  };
}

function configFile(config: BackupConfig): Map<string, Buffer> {
  return new Map([[BACKUP_SECRET, Buffer.from(JSON.stringify(config))]]);
}

function repositoryRoute({ location }: RepositoryConfig): Pick<Spec, 'volumes' | 'hosts'> {
  if (location.startsWith('/'))
    return { volumes: { [REPOSITORY_DIRECTORY]: `${location}:${REPOSITORY_DIRECTORY}` } };
  return location.includes(SERVER_HOST) ? { hosts: { [SERVER_HOST]: ['host-gateway'] } } : {};
}

function namedSource(kind: Exclude<Source['kind'], 'custom'>, target: Spec): Source {
  return kind === 'volumes' || kind === 'sqlite' ? { kind } : databaseSource(kind, target);
}

/** @throws CliError `APP_FILE_INVALID` */
export async function readRepository(keys: BackupKeys, project: Files): Promise<RepositoryConfig> {
  const read = (key: 'ssh-key' | 'known-hosts' | 'ca', content: Content) =>
    contentOrFile(keys[key], ['backup', key], content, project);
  const { repository: location = '', password = '', environment } = keys;
  const optional = {
    environment,
    sshKey: await read('ssh-key', { pattern: /-BEGIN [A-Z ]*PRIVATE KEY-/, what: 'a private key' }),
    knownHosts: await read('known-hosts', {
      pattern: /\S[ \t]+\S+[ \t]+AAAA/,
      what: 'the output of ssh-keyscan',
    }),
    ca: await read('ca', PEM_CERTIFICATE),
  };
  return { location, password, ...withoutEmpty(optional) };
}
