import type { Readable } from 'node:stream';
import type { Clock, Engine } from '@rollcall/deploy';
import type { CustomEngine } from '@rollcall/drivers/internal';
import type { Output } from './output/stream.ts';

/** The environment in which a command runs. */
export interface Host {
  /** The input for `run` and `exec`. Without it, the command's stdin is empty. */
  readonly stdin?: Readable;
  /** Receives results. */
  readonly stdout: Output;
  /** Receives progress, warnings and errors. */
  readonly stderr: Output;
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal;
  /** The default is the system's clock. */
  readonly clock?: Clock;
  /** From now on, passes SIGINT, SIGTERM and SIGHUP to a handler, and leaves write errors to the caller. */
  trapSignals?(handler: (signal: NodeJS.Signals) => void): void;
  /** The directory with the sources of Rollcall's images, if the package includes them. */
  readonly imageSources?: string;
  /** Where the search for a Compose file starts. The default is the process's working directory. */
  readonly directory?: string;
  /**
   * Connects to the engine that `docker` uses. An app file may name another one for its cluster.
   *
   * @throws CliError `ENGINE_ABSENT`
   */
  connect(): Promise<Engine>;
}

/** The host that another program passes to `rollcall`. */
export interface CustomHost extends Omit<Host, 'connect'> {
  connect(): Promise<CustomEngine>;
}
