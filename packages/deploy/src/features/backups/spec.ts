/** Derives the spec of a backup node from that of the service whose data it saves. */

import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import {
  CONFIG_FILE,
  FILES_DIRECTORY,
  REPOSITORY_DIRECTORY,
  type Source,
  STATE_DIRECTORY,
} from '@rollcall/backup';
import { type BackupEntry, isDump } from '../../model/built-in.ts';
import type { Environment, Spec } from '../../model/container.ts';
import { isBelow, isReadOnlyVolume, isSystemPath, mountOf, volumeSource } from '../../model/mounts.ts';
import { BACKUP_IMAGE } from '../../model/own-images.ts';
import { NO_PORT } from '../../model/service-variables.ts';
import { databaseMounts } from './database-mounts.ts';

/** The name of the secret with the program's configuration. */
export const BACKUP_SECRET = posix.basename(CONFIG_FILE);

/** The name by which a backup node reaches a repository that its server publishes. */
export const SERVER_HOST = 'host.docker.internal';

export type BackupSpec = Spec & { readonly service: string; readonly backup: BackupEntry };

/** These are often mounted without `:ro`, but a restore must not replace them. */
const TIME_ZONE = /^\/etc\/(localtime|timezone)$/;

const isRollcallVariable = (name: string) => /^(X_)?ROLLCALL_/.test(name);

function pick<Value>(
  all: Readonly<Record<string, Value>> = {},
  test: (key: string, value: Value) => boolean,
) {
  return Object.fromEntries(Object.entries(all).filter(([key, value]) => test(key, value)));
}

/** Maps container paths to the named volumes and host paths that a service writes to. */
export function dataVolumes({ volumes = {} }: Pick<Spec, 'volumes'>): Environment {
  const entries = Object.entries(volumes).flatMap(([path, volume]) => {
    const source = volumeSource(volume);
    return source === undefined || isReadOnlyVolume(volume) || isSystemPath(source) || TIME_ZONE.test(source)
      ? []
      : [[path, source]];
  });
  return Object.fromEntries(entries);
}

/** The `dataVolumes` whose files a backup node saves. */
export function backedUpVolumes({ volumes = {} }: Spec): Environment {
  const entries = Object.entries(volumes)
    .filter(([path]) => isBelow(path, FILES_DIRECTORY))
    .map(([path, volume]) => [path.slice(FILES_DIRECTORY.length), volumeSource(volume)]);
  return Object.fromEntries(entries);
}

/** The part of a backup node's spec that reaches the repository, and none of the app's data. */
export function repositorySpec({ env, volumes, secrets, hosts }: Partial<Spec>): Spec {
  return {
    image: BACKUP_IMAGE,
    user: '0:0',
    env: { ...pick(env, isRollcallVariable), ROLLCALL_PORT: NO_PORT },
    volumes: pick(volumes, (path) => path === REPOSITORY_DIRECTORY),
    secrets: pick(secrets, (name) => name === BACKUP_SECRET),
    hosts: pick(hosts, (name) => name === SERVER_HOST),
    // SELinux may reserve a mount for the service's own container, and denies access to most of the host.
    extras: { securityOptions: ['label=disable'] },
  };
}

/**
 * @param own has the schedule and the repository. It may be the result for another version of the target.
 * @param others the app's services, one of which may provide the target's network
 */
export function backupSpec(
  own: BackupSpec,
  target: Spec,
  others: readonly Spec[],
  cluster: string,
): BackupSpec {
  const { service, backup } = own;
  const base = repositorySpec(own);
  const access = isDump(backup.kind)
    ? clientAccess(backup, target, others, cluster)
    : fileAccess(backup, target);
  const id = createHash('sha256').update(`${cluster}/${backup.service}`).digest('hex').slice(0, 8);
  const state = `rollcall.backup.${cluster}.${backup.service}.${id}:${STATE_DIRECTORY}`;
  return {
    ...base,
    ...access,
    service,
    backup,
    isFromFile: true,
    isBuiltIn: true,
    env: { ...access.env, ...base.env },
    hosts: { ...base.hosts, ...access.hosts },
    secrets: { ...access.secrets, ...base.secrets },
    volumes: { ...access.volumes, ...base.volumes, [STATE_DIRECTORY]: state },
    // restic removes a lock that has its own host name and an unknown PID, even if another app holds it.
    extras: { ...base.extras, ...access.extras, hostname: `backup-${id}` },
  };
}

/** A reader of an SQLite database writes to its locks and its WAL index. */
function fileAccess({ kind }: BackupEntry, target: Spec): Partial<Spec> {
  return mounted(dataVolumes(target), target, FILES_DIRECTORY, () => kind === 'sqlite');
}

/** A dump runs with the database's image, login and networks. */
function clientAccess(
  { service, kind }: BackupEntry,
  target: Spec,
  others: readonly Spec[],
  cluster: string,
): Partial<Spec> {
  const { image, env, secrets = {}, volumes = {}, extras = {} } = target;
  const { mountedFiles, secretPermissions, workingDirectory } = extras;
  const files = Object.values(pick(env, (name) => name.endsWith('_FILE')));
  const isNeeded = (path: string, source: string) =>
    (kind === 'custom' && !isSystemPath(source)) || files.some((file) => isBelow(`${file}/`, path));
  const sources = Object.fromEntries(
    Object.entries(volumes).map(([path, each]) => [path, volumeSource(each) ?? '']),
  );
  const needed = pick(sources, (path, source) => source !== '' && isNeeded(path, source));
  const mounts = mounted(needed, target, '', (path) => kind === 'custom' && path in dataVolumes(target));

  const saved = mounted(kind === 'custom' ? {} : otherVolumes(target), target, FILES_DIRECTORY, () => false);
  const subpaths = { ...mounts.extras?.subpaths, ...saved.extras?.subpaths };
  const host = others.find((each) => each.service === networkService(target)) ?? target;
  const custom = (host.extras?.networks ?? [])
    .filter(({ network }) => network !== cluster)
    .map(({ network, definition }) => ({ network, ...(definition && { definition }) }));
  return {
    volumes: { ...mounts.volumes, ...saved.volumes },
    image,
    hasBackupTools: true,
    env: pick(env, (name) => !isRollcallVariable(name)),
    secrets,
    hosts: {
      ...host.hosts,
      ...(extras.hostConfig?.['NetworkMode'] === 'host' && { [service]: ['host-gateway'] }),
    },
    ...(host.networks && { networks: host.networks }),
    extras: {
      ...(Object.keys(subpaths).length > 0 && { subpaths }),
      // The database's networks may be internal, so the cluster's leads to the repository.
      ...(custom.length > 0 && { networks: [{ network: cluster }, ...custom] }),
      ...(mountedFiles && { mountedFiles }),
      ...(secretPermissions && { secretPermissions }),
      ...(workingDirectory && { workingDirectory }),
    },
  };
}

/** The data directories of the usual images, and their sockets, logs and temporary files. */
const SERVER_PATH =
  /^\/var\/lib\/(postgresql(\/data|\/\d+(\/\w+)?)?|mysql)$|^\/(run|var\/(run|log))(\/|$)|^(\/var)?\/tmp$/;

/** The volumes of a database that may hold something else. The program also tells a data directory by its content. */
function otherVolumes(spec: Spec): Environment {
  const mounts = Object.entries(dataVolumes(spec)).map((entry) => mountOf(...entry));
  const others = databaseMounts({ mounts, spec }, { volumes: [], variables: {} }).filter(
    ({ path }) =>
      !SERVER_PATH.test(path) &&
      !spec.extras?.disposable?.includes(path) &&
      !isBelow(`${spec.env['PGDATA']}/`, path) &&
      !Object.entries(spec.env).some(([name, file]) => name.endsWith('_FILE') && isBelow(`${file}/`, path)),
  );
  return Object.fromEntries(others.map(({ path, source }) => [path, source]));
}

/** Without a port in the database's command, its client finds the port as the server does. */
export function databaseSource(kind: 'postgres' | 'mysql', target: Spec): Source {
  const command = (target.command ?? []).join(' ');
  const port = [...command.matchAll(/(?:^| )(?:-[pP] ?|--port[= ]|-c ?port=)(\d+)(?= |$)/g)].at(-1)?.[1];
  return { kind, host: networkService(target), ...(port && { port: Number(port) }) };
}

/** The name by which a service is reached. It is that of another with `network_mode: service:NAME`. */
function networkService({ service = '', extras }: Pick<Spec, 'service' | 'extras'>): string {
  return /^service:(.+)/.exec(String(extras?.hostConfig?.['NetworkMode']))?.[1] ?? service;
}

function mounted(
  sources: Environment,
  { extras }: Spec,
  prefix: string,
  isWritable: (path: string) => boolean,
): Pick<Spec, 'volumes' | 'extras'> {
  const volumes = Object.entries(sources).map(([path, source]) => [
    prefix + path,
    `${source}:${prefix}${path}${isWritable(path) ? '' : ':ro'}`,
  ]);
  const subpaths = Object.entries(extras?.subpaths ?? {})
    .filter(([path]) => path in sources)
    .map(([path, subpath]) => [prefix + path, subpath]);
  return {
    volumes: Object.fromEntries(volumes),
    extras: subpaths.length > 0 ? { subpaths: Object.fromEntries(subpaths) } : {},
  };
}
