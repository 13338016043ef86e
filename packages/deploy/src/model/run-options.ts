import type { Ulimit } from './run-settings.ts';

/** The name and value of a setting. */
export type Entry<Value> = readonly [name: string, value: Value];

export interface SecretFile {
  /** The file name in /run/secrets. */
  readonly name: string;
  /** The path of the user's file. */
  readonly file: string;
}

type Names = readonly string[];
type Pairs = Readonly<Record<string, string>>;

interface RunOptionValues {
  'env-file': Names;
  volume: Names;
  'volume-rm': Names;
  memory: number;
  cpus: number;
  network: Names;
  'network-rm': Names;
  label: Pairs;
  'label-rm': Names;
  secret: readonly SecretFile[];
  'secret-rm': Names;
  command: Names;
  'command-rm': true;
  entrypoint: string;
  'entrypoint-rm': true;
  user: string;
  'user-rm': true;
  'shm-size': number;
  'add-host': readonly Entry<string>[];
  'add-host-rm': Names;
  tmpfs: readonly Entry<string>[];
  'tmpfs-rm': Names;
  'read-only': boolean;
  'cap-add': Names;
  'cap-drop': Names;
  'cap-rm': Names;
  ulimit: readonly Entry<Ulimit>[];
  'ulimit-rm': Names;
  'log-opt': Pairs;
  'log-opt-rm': Names;
}

/** Changes to a service's run settings, named after the options of `docker run`. Undefined keeps the current value. */
export type RunOptions = { readonly [Name in keyof RunOptionValues]?: RunOptionValues[Name] | undefined };
