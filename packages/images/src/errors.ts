/** Every code an `ImageError` can have; README.md explains what each means and what to do. */
export const imageErrorCodes = [
  'BUILD_FAILED',
  'DEBIAN_FAILED',
  'PARENT_MISSING',
  'PROGRAMS_ABSENT',
  'SOURCE_ABSENT',
] as const;

export type ImageErrorCode = (typeof imageErrorCodes)[number];

/** The error of this package: `code` is for programs, `message` for people. */
export class ImageError extends Error {
  override readonly name = 'ImageError';
  readonly code: ImageErrorCode;

  constructor(code: ImageErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
