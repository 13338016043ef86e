/** All `ImageBuilderError` codes. README.md documents their causes and remedies. */
export const imageBuilderErrorCodes = [
  'PROJECT_INVALID',
  'PACKAGE_NOT_BUILT',
  'PARENT_MISSING',
  'IMAGE_MISSING',
] as const;

export type ImageBuilderErrorCode = (typeof imageBuilderErrorCodes)[number];

/** An error with a machine-readable `code`. A failed build throws an `ImageError` instead. */
export class ImageBuilderError extends Error {
  readonly code: ImageBuilderErrorCode;

  constructor(code: ImageBuilderErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'ImageBuilderError';
    this.code = code;
  }
}
