/** Every error of this package: its code, and what to do about it. docs/reference/errors.md lists them. */
export const BALANCER_ERRORS = {
  HAPROXY_UNREACHABLE:
    'The balancer retries. If the error persists, check the log of the s6 service haproxy.',
  HAPROXY_GARBLED: 'This package supports HAProxy 3.0. Check the version in the image.',
  STEP_REFUSED:
    "The balancer reads HAProxy's state again and retries. If the error persists, see HAProxy's response.",
  SERVER_BUSY: 'The server will be deleted after its last connection closes.',
  DRAIN_REFUSED: 'A node can only request its own drain. Run `rollcall drain NODE`.',
  OPEN_FILES_LIMIT: "Raise the container's limit, for example with `docker run --ulimit nofile=65536`.",
  TEMPLATE_MISSING: 'Mount the template there, or unset ROLLCALL_TEMPLATE to use the built-in one.',
  BACKEND_MISSING: 'Add a "backend web" section that contains {{> servers}} to the template.',
  CLIENT_CA_UNUSED: 'Copy the {{#if clientCaFile}} parts from `rollcall render --print-template`.',
  CONFIGURATION_REFUSED: 'Fix the line that HAProxy reports. The balancer retries when the template changes.',
  START_FAILED:
    "See the end of HAProxy's log and fix the template. The balancer retries when the template changes.",
} as const satisfies Record<string, string>;

export type BalancerErrorCode = keyof typeof BALANCER_ERRORS;

/** The message explains what went wrong, where, and what to do; `cause` explains why. */
export class BalancerError extends Error {
  readonly code: BalancerErrorCode;
  /** The message without the advice. */
  readonly what: string;

  constructor(code: BalancerErrorCode, what: string, options?: ErrorOptions) {
    super(`${what}. ${BALANCER_ERRORS[code]}`, options);
    this.name = 'BalancerError';
    this.code = code;
    this.what = what;
  }
}

export function isBalancerError(error: unknown, code: BalancerErrorCode): error is BalancerError {
  return error instanceof BalancerError && error.code === code;
}
