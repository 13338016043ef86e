/** Finds the cause of a failure in what restic prints, because it has exit codes for only a few. */
import * as v from 'valibot';
import type { BackupErrorCode } from '../errors.ts';

/** https://restic.readthedocs.io/en/stable/075_scripting.html#exit-codes */
const EXIT_CODES: Record<number, BackupErrorCode> = {
  3: 'INCOMPLETE',
  10: 'NO_REPOSITORY',
  11: 'LOCKED',
  12: 'WRONG_PASSWORD',
};

const PATTERNS: readonly (readonly [BackupErrorCode, RegExp])[] = [
  ['NO_SPACE', /no space left|quota exceeded|insufficient storage|minimum free drive/i],
  ['KEY_MISMATCH', /config or key \w+ is damaged/],
  [
    'DAMAGED',
    /repository contains errors|<data\/\w+>.* (does not exist|no such file)|ciphertext verification failed|invalid data returned|not found in (repository|index)/,
  ],
  ['NO_REPOSITORY', /bucket does not exist/i],
  ['UNTRUSTED', /x509: |host key verification failed/i],
  [
    'ACCESS_DENIED',
    /\(40[13]\)|forbidden|(access|permission) denied|access key|request signature|read-only file/i,
  ],
  [
    'UNREACHABLE',
    /dial tcp|connection (refused|reset|lost|closed)|timeout|timed out|broken pipe|\(50[234]\)/i,
  ],
  ['UNREACHABLE', /could not resolve|ssh: connect|ssh command exited/i],
];

export function diagnose(stderr: string, exitCode?: number | null): BackupErrorCode {
  return EXIT_CODES[exitCode ?? 1] ?? PATTERNS.find(([, pattern]) => pattern.test(stderr))?.[0] ?? 'FAILED';
}

const message = v.object({ message: v.string() });
const jsonError = v.pipe(v.string(), v.parseJson(), v.union([message, v.object({ error: message })]));

/** Returns the text of a line of stderr, which may be JSON, and the request that restic is about to retry. */
export function readLine(line: string): { text: string; retried?: string } {
  const { success, output } = v.safeParse(jsonError, line);
  const text = success ? ('error' in output ? output.error : output).message : line;
  const [, retried, cause = ''] = /^(.+?) returned error, retrying after \S+: (.*)/.exec(text) ?? [];
  return retried ? { text: cause, retried } : { text: text.replace(/^(Fatal: )+/, '').trim() };
}
