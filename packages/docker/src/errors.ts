export type NoEngineCode = 'HOST_INVALID' | 'HOST_UNREACHABLE' | 'NO_ENGINE';

/**
 * Thrown when no engine is usable. The message is a sentence without a full stop, and `advice` lists what was
 * tried and what to do.
 */
export class NoEngineError extends Error {
  override readonly name = 'NoEngineError';
  /**
   * `NO_ENGINE` if none was configured or found. The other codes describe a problem with the configured
   * engine.
   */
  readonly code: NoEngineCode;
  /** One entry per line of output. */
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
  /** The rest of ssh's output, followed by what to do. One entry per line. */
  readonly advice: readonly string[];

  /** Set for what is usual with a new server. */
  readonly lacks: 'host key' | 'docker' | undefined;

  constructor(message: string, advice: readonly string[], lacks?: SshError['lacks']) {
    super(message);
    this.lacks = lacks;
    this.advice = advice;
  }
}

/** Returns the HTTP status of an engine's error response, or undefined if there was no response. */
export function statusOf(error: unknown): number | undefined {
  return (error as { statusCode?: number }).statusCode;
}
