/** Translates the Compose keys that configure a container into the settings of a spec. */

import { type ExtraSettings, mountPath, type RunSettings } from '@rollcall/deploy';
import { changedRunSettings } from '../settings/run-settings.ts';
import { hostConfig } from './engine-keys.ts';
import type { CommonKeys, PlainKeys, ProjectKeys } from './keys.ts';
import { networkSettings } from './networks.ts';
import { secretPermissions } from './secret-files.ts';
import { withoutEmpty } from './values.ts';

type Mount = NonNullable<CommonKeys['volumes']>[number];

/**
 * The settings that `rollcall up` also has. They take the same path as its options, so equal settings compare equal.
 *
 * @throws CliError `USAGE` for keys that contradict each other
 */
export function runSettings(keys: CommonKeys, project: ProjectKeys): RunSettings {
  const { volumes = [], tmpfs = [], deploy, ulimits = {} } = keys;
  const limits = deploy?.resources?.limits;
  const [program, ...leading] = keys.entrypoint ?? [];
  const command = [...leading, ...(keys.command ?? [])];
  const capabilities = (names: readonly string[] = []) =>
    names.map((name) => name.toUpperCase().replace(/^CAP_/, ''));
  return changedRunSettings(
    {
      command: command.length > 0 ? command : undefined,
      entrypoint: keys.entrypoint && (program ?? ''),
      volume: volumes.filter(({ type }) => type !== 'tmpfs').map((mount) => volumeText(mount, project)),
      tmpfs: [...tmpfs.map(splitTmpfs), ...volumes.filter(({ type }) => type === 'tmpfs').map(tmpfsEntry)],
      network: Object.keys(keys.networks ?? {}).flatMap(
        (name) => externalName(project.networks?.[name]) ?? [],
      ),
      memory: limits?.memory ?? keys.mem_limit,
      cpus: limits?.cpus ?? keys.cpus,
      label: keys.labels,
      user: keys.user,
      'shm-size': keys.shm_size,
      'add-host': keys.extra_hosts?.map(splitHost),
      'read-only': keys.read_only,
      'cap-add': capabilities(keys.cap_add),
      'cap-drop': capabilities(keys.cap_drop),
      ulimit: Object.entries(ulimits).map(([name, limit]) => [
        name,
        typeof limit === 'number' ? { soft: limit, hard: limit } : limit,
      ]),
      'log-opt': keys.logging?.options,
    },
    undefined,
  );
}

function volumeText(
  { type, source, target = '', read_only, volume, bind }: Mount,
  project: ProjectKeys,
): string {
  if (source === undefined) return mountPath(target);
  const from = type === 'volume' ? (project.volumes?.[source]?.name ?? source) : source;
  const options = [read_only && 'ro', volume?.nocopy && 'nocopy', bind?.propagation, bind?.selinux].filter(
    Boolean,
  );
  return [from, mountPath(target), ...(options.length > 0 ? [options.join()] : [])].join(':');
}

function splitTmpfs(text: string): [string, string] {
  const [path = '', ...options] = text.split(':');
  return [mountPath(path), options.join(':')];
}

function tmpfsEntry({ target = '', read_only, tmpfs }: Mount): [string, string] {
  const options = [
    read_only && 'ro',
    tmpfs?.size && `size=${tmpfs.size}`,
    tmpfs?.mode && `mode=${tmpfs.mode.toString(8)}`,
  ];
  return [mountPath(target), options.filter(Boolean).join()];
}

/** Compose prints HOST=ADDRESS, and HOST:ADDRESS before version 2.24. */
function splitHost(text: string): [string, string] {
  const [, host = '', address = ''] = /^([^:=]*)[:=]\[?(.*?)\]?$/.exec(text) ?? [];
  return [host.toLowerCase(), address];
}

function externalName(definition: { name?: string | undefined; external?: boolean | undefined } | undefined) {
  return definition?.external ? definition.name : undefined;
}

export function extraSettings(keys: CommonKeys, project: ProjectKeys): ExtraSettings {
  const { healthcheck: health, deploy, volumes = [] } = keys;
  const external = volumes.flatMap(({ type, source = '' }) =>
    type === 'volume' ? (externalName(project.volumes?.[source]) ?? []) : [],
  );
  return withoutEmpty({
    healthcheck:
      health &&
      withoutEmpty({
        test: health.disable ? ['NONE'] : health.test,
        intervalMs: health.interval,
        timeoutMs: health.timeout,
        startPeriodMs: health.start_period,
        startIntervalMs: health.start_interval,
        retries: health.retries,
      }),
    entrypointArguments: keys.entrypoint?.slice(1),
    workingDirectory: keys.working_dir,
    logDriver: keys.logging?.driver,
    sysctls: keys.sysctls,
    securityOptions: keys.security_opt,
    dnsServers: keys.dns,
    groups: keys.group_add,
    privileged: keys.privileged,
    pidsLimit: deploy?.resources?.limits?.pids ?? keys.pids_limit,
    memoryReservation: deploy?.resources?.reservations?.memory ?? keys.mem_reservation,
    externalVolumes: external,
    subpaths: Object.fromEntries(
      volumes.flatMap(({ target = '', volume }) =>
        volume?.subpath ? [[mountPath(target), volume.subpath]] : [],
      ),
    ),
    secretPermissions: secretPermissions(keys),
    hostname: keys.hostname,
    domainName: keys.domainname,
    stopSignal: keys.stop_signal,
    tty: keys.tty,
    stdinOpen: keys.stdin_open,
    hostConfig: hostConfig(keys, deploy?.resources?.reservations?.devices),
    ...networkSettings(keys, project),
  });
}

/** The settings that only a plain container can have. */
export function plainSettings(keys: PlainKeys, isJob: boolean): ExtraSettings {
  const { ports = [], stop_grace_period: graceMs } = keys;
  return withoutEmpty({
    ports: ports.map(({ target, protocol = 'tcp', host_ip = '', published = '' }) => ({
      target: `${target}/${protocol}`,
      address: host_ip,
      hostPort: published,
    })),
    restartPolicy: isJob ? 'no' : restartPolicy(keys),
    init: keys.init,
    exposedPorts: keys.expose
      ?.filter((port) => !port.includes('-'))
      .map((port) => (port.includes('/') ? port : `${port}/tcp`)),
    postStart: hookSettings(keys.post_start),
    preStop: hookSettings(keys.pre_stop),
    replicated: (keys.deploy?.replicas ?? keys.scale ?? 1) > 1,
    stopSeconds: graceMs === undefined ? undefined : Math.ceil(graceMs / 1000),
  });
}

function hookSettings(hooks: PlainKeys['post_start'] = []) {
  return hooks.map(({ command = [], user, privileged, working_dir: workingDirectory, environment = {} }) => {
    const env = Object.entries(environment).flatMap(([name, value]) =>
      value === null ? [] : `${name}=${value}`,
    );
    return { command, ...withoutEmpty({ user, privileged, workingDirectory, env }) };
  });
}

/** As in Compose, `deploy.restart_policy` takes precedence. */
function restartPolicy({ restart, deploy }: PlainKeys): string | undefined {
  if (!deploy?.restart_policy) return restart;
  const { condition = 'any', max_attempts: attempts } = deploy.restart_policy;
  if (condition === 'on-failure' && attempts) return `on-failure:${attempts}`;
  return condition === 'any' ? 'always' : condition === 'none' ? 'no' : condition;
}
