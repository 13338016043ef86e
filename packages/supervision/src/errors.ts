/** Every error of this package: its code, and what to do about it. README.md lists the same codes. */
export const SUPERVISION_ERRORS = {
  SERVICE_INVALID: 'Fix the reported field in the service definition.',
  SERVICE_REPEATED: 'Give each s6 service of an image a unique name.',
  STOP_TOO_LONG: 'Lower stop.limitMs, or give independent services the same stop order.',
  SCANDIR_NOT_WRITTEN: 'Compile into a writable directory. See the cause for details.',
  SERVICE_UNKNOWN: 'Specify a service that was compiled into this scan directory.',
  CONTROL_FAILED: 'Check that the scan directory is supervised. The cause contains the message from s6.',
  NOT_READY: 'The service is running but not ready. Check its log.',
  SERVICE_HELD: "Check the service's log to see why it exits. It will be restarted after a backoff.",
} as const satisfies Record<string, string>;

export type SupervisionErrorCode = keyof typeof SUPERVISION_ERRORS;

/** The message states the problem, followed by advice on how to fix it. `cause` is the underlying error. */
export class SupervisionError extends Error {
  override readonly name = 'SupervisionError';
  readonly code: SupervisionErrorCode;

  /** @param what a sentence without its full stop */
  constructor(code: SupervisionErrorCode, what: string, options?: ErrorOptions) {
    super(`${what}. ${SUPERVISION_ERRORS[code]}`, options);
    this.code = code;
  }
}
