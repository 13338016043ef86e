import { type ExecFileOptions, execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { PROGRAMS } from './execline.ts';

const execute = promisify(execFile);

/** Runs a runtime program or script, with `PROGRAMS` prepended to the PATH so that it finds the others. */
export function run(program: string, args: readonly string[] = [], options: ExecFileOptions = {}) {
  const PATH = [PROGRAMS, process.env['PATH'] ?? []].flat().join(':');
  return execute(program, args, { ...options, encoding: 'utf8', env: { ...process.env, PATH } });
}
