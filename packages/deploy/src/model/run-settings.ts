import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';

/** A resource limit of setrlimit(2); -1 is unlimited. */
export interface Ulimit {
  readonly soft: number;
  readonly hard: number;
}

/** The `docker run` settings of a container. */
export interface RunSettings {
  /** Maps container paths to volumes, as SOURCE:TARGET:OPTIONS, or TARGET alone for an anonymous one. */
  readonly volumes?: Readonly<Record<string, string>>;
  /** The limit in bytes. */
  readonly memory?: number;
  /** The limit in CPUs. */
  readonly cpus?: number;
  /** The networks in addition to the cluster's. */
  readonly networks?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  /** Maps file names in /run/secrets, or absolute paths, to random version IDs. The contents are never in a label. */
  readonly secrets?: Readonly<Record<string, string>>;
  /** Replaces the image's CMD. */
  readonly command?: readonly string[];
  /** Replaces the image's ENTRYPOINT and discards its CMD; empty for no entrypoint. */
  readonly entrypoint?: string;
  /** USER or USER:GROUP. */
  readonly user?: string;
  /** The size of /dev/shm in bytes. */
  readonly shmSize?: number;
  /** Maps host names to their addresses in /etc/hosts. */
  readonly hosts?: Readonly<Record<string, readonly string[]>>;
  /** Maps container paths to mount options, which may be empty. */
  readonly tmpfs?: Readonly<Record<string, string>>;
  readonly readOnly?: true;
  /** The keys are capability names without CAP_, or ALL. */
  readonly capabilities?: Readonly<Record<string, 'add' | 'drop'>>;
  readonly ulimits?: Readonly<Record<string, Ulimit>>;
  /** The user's options only. The default size cap is not a setting, so containers without it are not outdated. */
  readonly logOptions?: Readonly<Record<string, string>>;
}

const texts = v.record(v.string(), v.string());
const limit = v.pipe(v.number(), v.gtValue(0));

/** The run settings as they are stored in a container's spec label. */
export const runSettingsEntries = {
  volumes: v.exactOptional(texts),
  memory: v.exactOptional(limit),
  cpus: v.exactOptional(limit),
  networks: v.exactOptional(v.array(v.string())),
  labels: v.exactOptional(texts),
  secrets: v.exactOptional(texts),
  command: v.exactOptional(v.array(v.string())),
  entrypoint: v.exactOptional(v.string()),
  user: v.exactOptional(v.string()),
  shmSize: v.exactOptional(limit),
  hosts: v.exactOptional(v.record(v.string(), v.array(v.string()))),
  tmpfs: v.exactOptional(texts),
  readOnly: v.exactOptional(v.literal(true)),
  capabilities: v.exactOptional(v.record(v.string(), v.picklist(['add', 'drop']))),
  ulimits: v.exactOptional(v.record(v.string(), v.object({ soft: v.number(), hard: v.number() }))),
  logOptions: v.exactOptional(texts),
};

const RUN_SETTINGS: Readonly<Record<keyof RunSettings, string>> = {
  volumes: 'volumes',
  memory: 'memory limit',
  cpus: 'CPU limit',
  networks: 'networks',
  labels: 'labels',
  secrets: 'secrets',
  command: 'command',
  entrypoint: 'entrypoint',
  user: 'user',
  shmSize: 'shared memory size',
  hosts: 'hosts',
  tmpfs: 'tmpfs mounts',
  readOnly: 'read-only root',
  capabilities: 'capabilities',
  ulimits: 'ulimits',
  logOptions: 'log options',
};

/** Returns the properties that are not run settings. */
export function withoutRunSettings<T extends RunSettings>(value: T): Omit<T, keyof RunSettings> {
  const others = Object.entries(value).filter(([name]) => !Object.hasOwn(RUN_SETTINGS, name));
  return Object.fromEntries(others) as Omit<T, keyof RunSettings>;
}

/** The names of the settings that differ, for a progress line. */
export function runSettingsDifferences(before: RunSettings, after: RunSettings): string[] {
  const names = Object.keys(RUN_SETTINGS) as (keyof RunSettings)[];
  return names
    .filter((name) => !isDeepStrictEqual(before[name] ?? {}, after[name] ?? {}))
    .map((name) => RUN_SETTINGS[name]);
}
