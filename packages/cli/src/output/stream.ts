import { CliError } from '@rollcall/deploy';

/** An output stream: a terminal, a file, a pipe, or a test. */
export interface Output {
  write(text: string | Uint8Array): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  /** Whether to use colors; false with NO_COLOR. */
  hasColors?(): boolean;
}

export function outputError(stream: 'stdout' | 'stderr', cause: Error): CliError {
  return new CliError(
    'OUTPUT_FAILED',
    `the output is incomplete: ${stream} cannot be written (${cause.message})`,
    {
      advice: 'Check the file that it is redirected to, and the free space on that disk.',
      cause,
    },
  );
}
