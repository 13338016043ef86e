/** Every error of this package: its code, and what to do about it. README.md lists the same codes. */
export const TEMPLATING_ERRORS = {
  TEMPLATE_SYNTAX: 'Fix the Handlebars syntax at that position.',
  TEMPLATE_UNSUPPORTED: 'Use only variables, partials and the blocks if, unless, each and with.',
  TEMPLATE_RAW_OUTPUT: 'Write {{value}} instead. Template output is always escaped.',
  UNKNOWN_VARIABLE: 'Fix the name, or pass a value for it to the template.',
  UNKNOWN_HELPER: 'Fix the name, or register a helper with that name.',
  UNKNOWN_PARTIAL: 'Fix the name, or register a partial with that name.',
  VALUE_REFUSED: 'Pass a value that is valid at that position.',
  FILE_NOT_WRITTEN: "The old file is unchanged. Check the directory's owner, permissions and free space.",
  FILE_NOT_READ: "Check the file's owner and permissions.",
  FILE_NOT_UNICODE: 'Save it as UTF-8.',
} as const satisfies Record<string, string>;

export type TemplatingErrorCode = keyof typeof TEMPLATING_ERRORS;

/** A position in a template; lines and columns count from 1. */
export interface Position {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

type FileErrorCode = Extract<TemplatingErrorCode, `FILE_${string}`>;

/** A template that cannot be compiled, or cannot be rendered with the given values. */
export class TemplateError extends Error {
  readonly code: Exclude<TemplatingErrorCode, FileErrorCode>;
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** The offending variable, helper or partial, as the template spells it. */
  readonly subject: string | undefined;

  constructor(
    code: TemplateError['code'],
    position: Position,
    what: string,
    options?: ErrorOptions & { subject?: string },
  ) {
    super(
      `${position.file}:${position.line}:${position.column}: ${what}. ${TEMPLATING_ERRORS[code]}`,
      options,
    );
    this.name = 'TemplateError';
    this.code = code;
    this.file = position.file;
    this.line = position.line;
    this.column = position.column;
    this.subject = options?.subject;
  }
}

/** A file that could not be read or written; `cause` has the operating system's error. */
export class FileError extends Error {
  readonly code: FileErrorCode;
  readonly path: string;

  constructor(code: FileErrorCode, path: string, cause: unknown) {
    const why = cause instanceof Error ? cause.message : String(cause);
    super(
      `${path} was not ${code === 'FILE_NOT_WRITTEN' ? 'written' : 'read'}: ${why}. ${TEMPLATING_ERRORS[code]}`,
      {
        cause,
      },
    );
    this.name = 'FileError';
    this.code = code;
    this.path = path;
  }
}
