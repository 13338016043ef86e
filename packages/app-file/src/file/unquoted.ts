import { basename } from 'node:path';
import type { ComposeFile } from '../source/find-files.ts';

/** `*nightly` is a valid alias. */
const UNQUOTED = /^[^#]*\bschedule:\s+(\*(?=[/\s])|@)/;

/** Explains the cron expressions that are invalid YAML, for which Compose only reports an unexpected character. */
export function unquotedSchedules({ path, text }: ComposeFile): string[] {
  return text.split('\n').flatMap((line, index) => {
    const sign = UNQUOTED.exec(line)?.[1];
    return sign
      ? `${basename(path)}, line ${index + 1}: put the schedule in quotes, because YAML reserves a leading ${sign}.`
      : [];
  });
}
