import type { Writable } from 'node:stream';
import type { Frame } from '@rollcall/docker';
import type { Environment } from '../model/container.ts';

export interface TerminalSize {
  readonly rows: number;
  readonly columns: number;
}

/** A command that runs in a container while this process holds its streams. */
export interface AttachedProcess {
  /** Ending it closes the command's stdin. Input that the command no longer reads is discarded. */
  readonly stdin: Writable;
  /** With a terminal, all output is on stdout. */
  readonly output: AsyncIterable<Frame>;
  /** Waits for the command to exit. */
  exitCode(): Promise<number>;
  resize(size: TerminalSize): Promise<void>;
  /** @returns false if the signal cannot be delivered in this container */
  kill(signal: NodeJS.Signals): Promise<boolean>;
}

export interface ExecOptions {
  readonly command: readonly string[];
  /** Variables to add to the container's environment. */
  readonly env: Environment;
  /** The default is the container's user. */
  readonly user: string | undefined;
  readonly hasTerminal: boolean;
  /** If it is aborted before the command starts, the start fails with its reason. Later, it has no effect. */
  readonly signal: AbortSignal;
}

/** Starts commands with attached streams. The methods throw as those of `Engine` do. */
export interface Processes {
  /** Starts a one-off container that was created with an attachment. */
  start(id: string, options: Pick<ExecOptions, 'hasTerminal' | 'signal'>): Promise<AttachedProcess>;
  /** Starts a command in a running container, without a shell. */
  exec(id: string, options: ExecOptions): Promise<AttachedProcess>;
}
