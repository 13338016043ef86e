export type TestkitErrorCode =
  /** `until` timed out. */
  | 'NOT_FULFILLED'
  /** `request` did not receive a complete response. */
  | 'NO_ANSWER'
  /** The container does not run, or does not publish the port. */
  | 'NOT_THERE';

export class TestkitError extends Error {
  override readonly name = 'TestkitError';
  readonly code: TestkitErrorCode;

  constructor(code: TestkitErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
