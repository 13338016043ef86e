/** Every error of this package: its code, and what to do about it. docs/reference/errors.md lists them. */
export const HANDLER_ERRORS = {
  BAD_CONFIGURATION:
    'Fix each reported variable or file. The configuration reference in the manual lists all variables.',
  BAD_ROLE: "Fix the reported problem. The role's package must export defineHandler({…}) as its default.",
  NOT_PREPARED:
    'Start the container with its entrypoint, /init, which creates the directory, and check that /run has free space.',
} as const satisfies Record<string, string>;

export type HandlerErrorCode = keyof typeof HANDLER_ERRORS;

/** The exit code of a node whose configuration is wrong: `EX_CONFIG` of sysexits.h. */
export const EXIT_BAD_CONFIGURATION = 78;

/** The message states the problem, followed by advice on how to fix it. */
export class HandlerError extends Error {
  override readonly name = 'HandlerError';
  readonly code: HandlerErrorCode;

  /** @param what a sentence without its full stop */
  constructor(code: HandlerErrorCode, what: string, options?: ErrorOptions) {
    super(`${what}. ${HANDLER_ERRORS[code]}`, options);
    this.code = code;
  }
}

/**
 * Logs why the node cannot run, as one JSON line per line of the error message. It writes directly to stdout
 * because the logger needs a valid configuration.
 */
export function logFatal(service: string, error: Error): void {
  const code = error instanceof HandlerError ? { code: error.code } : {};
  for (const msg of error.message.split('\n')) {
    process.stdout.write(`${JSON.stringify({ level: 'fatal', service, ...code, msg })}\n`);
  }
}
