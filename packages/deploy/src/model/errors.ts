import type { Text } from '../support/message.ts';

/** The exit codes. 69 and 70 follow sysexits.h, and 130 follows the shells. */
export const EXIT = { done: 0, failed: 1, usage: 2, noEngine: 69, bug: 70, interrupted: 130 } as const;

/** Maps each error code to its exit code. docs/reference/errors.md explains them. */
const EXIT_CODES = {
  USAGE: EXIT.usage,
  ENGINE_ABSENT: EXIT.noEngine,
  ENGINE_FAILED: EXIT.failed,
  IMAGE_ABSENT: EXIT.failed,
  IMAGE_UNFIT: EXIT.failed,
  IMAGE_IN_USE: EXIT.failed,
  BUILD_FAILED: EXIT.failed,
  FILE_UNFIT: EXIT.failed,
  NETWORK_ABSENT: EXIT.failed,
  SECRET_ABSENT: EXIT.failed,
  NAME_TAKEN: EXIT.failed,
  PORT_TAKEN: EXIT.failed,
  HOST_TAKEN: EXIT.failed,
  GATEWAY_FAILED: EXIT.failed,
  CLUSTER_ABSENT: EXIT.failed,
  MADE_BY_COMPOSE: EXIT.failed,
  COMPOSE_ABSENT: EXIT.failed,
  COMPOSE_FAILED: EXIT.failed,
  COMPOSE_UNFIT: EXIT.failed,
  APP_FILE_INVALID: EXIT.failed,
  NOT_CONFIRMED: EXIT.failed,
  APP_TAKEN: EXIT.failed,
  JOB_FAILED: EXIT.failed,
  BACKUP_ABSENT: EXIT.failed,
  BACKUP_FAILED: EXIT.failed,
  KEY_ABSENT: EXIT.failed,
  PREVIEW_CONFLICT: EXIT.failed,
  RESTORE_FAILED: EXIT.failed,
  REHEARSAL_FAILED: EXIT.failed,
  RELEASE_UNKNOWN: EXIT.failed,
  DATA_ELSEWHERE: EXIT.failed,
  DATA_MISSING: EXIT.failed,
  VOLUME_ABSENT: EXIT.failed,
  VOLUME_IN_USE: EXIT.failed,
  NODE_UNKNOWN: EXIT.failed,
  SERVICE_UNKNOWN: EXIT.failed,
  SERVICE_KEPT: EXIT.failed,
  NODE_DOWN: EXIT.failed,
  APP_UNFIT: EXIT.failed,
  NOT_READY: EXIT.failed,
  BAD_RESPONSES: EXIT.failed,
  ROUTE_REFUSED: EXIT.failed,
  NOT_DRAINED: EXIT.failed,
  NETWORK_IN_USE: EXIT.failed,
  CLUSTER_TAKEN_OVER: EXIT.failed,
  SWARM_UNFIT: EXIT.failed,
  HOST_UNKNOWN: EXIT.failed,
  HOST_UNREACHABLE: EXIT.failed,
  TEMPLATE_REFUSED: EXIT.failed,
  OUTPUT_FAILED: EXIT.failed,
  INTERRUPTED: EXIT.interrupted,
} as const;

export type CliErrorCode = keyof typeof EXIT_CODES;

/** An error that the user can act on. */
export class CliError extends Error {
  override readonly name = 'CliError';
  readonly code: CliErrorCode;
  /** The lines that explain what to do; may be empty. Lines that quote a log are indented. */
  readonly adviceText: readonly Text[];
  /** `adviceText` as strings, in which commands lack the options that select the cluster. */
  readonly advice: readonly string[];

  /** @param message one sentence without a period that states what failed, where and why */
  constructor(
    code: CliErrorCode,
    message: string,
    options: ErrorOptions & { readonly advice?: Text | readonly Text[] } = {},
  ) {
    super(message, options);
    this.code = code;
    this.adviceText = [options.advice ?? []].flat();
    this.advice = this.adviceText.map(String);
  }

  /** Returns a copy with more lines of advice. */
  withAdvice(...lines: readonly Text[]): CliError {
    return new CliError(this.code, this.message, { advice: [...this.adviceText, ...lines], cause: this });
  }

  get exitCode(): number {
    return EXIT_CODES[this.code];
  }
}

/** Makes `rollcall` exit with the code of a command that it ran for the user. The command has printed its own error. */
export class CommandExit extends Error {
  override readonly name = 'CommandExit';
  readonly exitCode: number;

  constructor(exitCode: number) {
    super(`the command exited with code ${exitCode}`);
    this.exitCode = exitCode;
  }
}

/**
 * Reports what an interrupted command has left behind. Like the signal's own reason, it is not a `CliError`, which
 * would make the callers roll back.
 */
export class Interruption extends Error {
  override readonly name = 'Interruption';
}

/** After these errors, the command can no longer change the cluster. */
const FINAL: readonly CliErrorCode[] = ['ENGINE_ABSENT', 'CLUSTER_TAKEN_OVER'];

export function isRecoverable(error: unknown): error is CliError {
  return error instanceof CliError && !FINAL.includes(error.code);
}
