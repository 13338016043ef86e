import type { Engine } from './engine/engine.ts';
import type { Output } from './output/stream.ts';

/** The environment in which a command runs. */
export interface Host {
  /** Receives results. */
  readonly stdout: Output;
  /** Receives progress, warnings and errors. */
  readonly stderr: Output;
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal;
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
