import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';

/** How the engine runs a container, as `docker run` has it. */
export interface RunSettings {
  /** Path in the container -> the volume, as SOURCE:PATH:OPTIONS, or PATH alone for an anonymous one. */
  readonly volumes?: Readonly<Record<string, string>>;
  /** The limit in bytes. */
  readonly memory?: number;
  /** The limit in processors. */
  readonly cpus?: number;
  /** Beside the cluster's. */
  readonly networks?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  /** Name of a file in /run/secrets -> a version that tells nothing of its text, which is only in the containers. */
  readonly secrets?: Readonly<Record<string, string>>;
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
};

const RUN_SETTINGS: Readonly<Record<keyof RunSettings, string>> = {
  volumes: 'volumes',
  memory: 'memory limit',
  cpus: 'processor limit',
  networks: 'networks',
  labels: 'labels',
  secrets: 'secrets',
};

/** The names of the settings that differ, for a progress line. */
export function runSettingsDifferences(before: RunSettings, after: RunSettings): string[] {
  const names = Object.keys(RUN_SETTINGS) as (keyof RunSettings)[];
  return names
    .filter((name) => !isDeepStrictEqual(before[name], after[name]))
    .map((name) => RUN_SETTINGS[name]);
}
