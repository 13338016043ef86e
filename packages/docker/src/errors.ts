export type NoEngineCode = 'HOST_INVALID' | 'HOST_UNREACHABLE' | 'NO_ENGINE';

/**
 * No engine can be used. The message is a sentence without a full stop, the advice has what was tried and what to do.
 */
export class NoEngineError extends Error {
  override readonly name = 'NoEngineError';
  /** `NO_ENGINE` where none was named and none was found; else what is wrong with the one that was named. */
  readonly code: NoEngineCode;
  /** A line each. */
  readonly advice: readonly string[];

  constructor(code: NoEngineCode, message: string, advice: readonly string[], options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.advice = advice;
  }
}

/** The SSH connection to an engine failed. The message is ssh's own where it printed one. */
export class SshError extends Error {
  override readonly name = 'SshError';
  /** The rest of ssh's output and what to do, a line each. */
  readonly advice: readonly string[];

  constructor(message: string, advice: readonly string[]) {
    super(message);
    this.advice = advice;
  }
}

/** The HTTP status of an engine's answer that rejects something; undefined where there was no answer. */
export function statusOf(error: unknown): number | undefined {
  return (error as { statusCode?: number }).statusCode;
}
