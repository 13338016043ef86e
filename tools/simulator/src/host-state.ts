/** The records of a host in memory. */
import type { Snapshot } from '@rollcall/backup';
import type { DesiredContainer, EngineContainer, Environment } from '@rollcall/deploy';

export type Files = Readonly<Record<string, string>>;

/** A program can be interrupted between any two of its actions. */
export interface Action {
  readonly takesMs: number;
  /** @returns the program's output, if it exits */
  run(host: HostState): unknown;
}

export interface MemoryContainer extends EngineContainer {
  /** Undefined for a container that only reserves a name. */
  readonly desired?: DesiredContainer;
  /** With the image's variables. FLAW, JOB_SECONDS, RUN_SECONDS and AWAITS determine how its app behaves. */
  readonly env: Environment;
  readonly files: Files;
  /** The arguments of a gateway or a link. */
  readonly command?: readonly string[];
  /** The port that a holder publishes while it runs. */
  readonly port?: EngineContainer['published'][number];
  /** Maps paths to Rollcall's own volumes, which are removed with their last container. */
  readonly runtimeVolumes?: Files;
  readonly policy: string;
  readonly exitCode: number;
  readonly wasStopped?: boolean;
  readonly startedAt?: number;
  /** Set from the beginning of a drain: when its work is finished. */
  readonly drainedAt?: number | undefined;
  /** Set while it is stopping or runs a one-off command. */
  readonly exit?: { readonly at: number; readonly code: number } | undefined;
  /** Its program has begun, and runs until its stdin closes. */
  readonly awaitsInput?: boolean;
  /** What its program has yet to do. */
  readonly actions?: readonly (Action & { readonly at: number })[];
}

export interface SavedSnapshot extends Snapshot {
  /** By their paths in the service. */
  readonly files: Files;
}

/** The data of an app at one time. */
export interface Dataset {
  readonly cluster: string;
  /** What each service must find in its containers. */
  readonly files: Readonly<Record<string, Files>>;
}

/** What the programs and checks that a `MemoryHost` runs need from it. */
export interface HostState {
  readonly now: number;
  readonly all: readonly MemoryContainer[];
  readonly volumes: Map<string, Files>;
  readonly datasets: readonly Dataset[];
  snapshots: readonly SavedSnapshot[];
  find(reference: string): MemoryContainer | undefined;
  get(reference: string): MemoryContainer;
  writeVolume(name: string, files: Files): void;
}
