/** All `EngineError` codes. README.md documents their causes and remedies. */
export const engineErrorCodes = [
  'NO_ENGINE',
  'HOST_INVALID',
  'HOST_UNREACHABLE',
  'UNSUPPORTED_MACHINE',
  'INSTALL_FAILED',
  'BUSY',
  'NO_ADDRESSES',
  'NETWORK_FAILED',
  'START_FAILED',
  'REMOVE_FAILED',
] as const;

export type EngineErrorCode = (typeof engineErrorCodes)[number];

/** An error with a machine-readable `code` and a human-readable `message`. */
export class EngineError extends Error {
  readonly code: EngineErrorCode;

  constructor(code: EngineErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'EngineError';
    this.code = code;
  }
}
