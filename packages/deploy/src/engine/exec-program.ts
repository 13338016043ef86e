import type { Engine, ExecResult } from './engine.ts';

/** The exit codes with which an engine reports a missing program. */
const MISSING_PROGRAM = [126, 127];

/**
 * Runs one of the runtime's programs in a container; undefined if the container is not running. A wrapped image may not
 * have the programs on its PATH, while older Rollcall images have them only there.
 */
export async function execProgram(
  engine: Engine,
  id: string,
  program: string,
  args: readonly string[],
): Promise<ExecResult | undefined> {
  const result = await engine.exec(id, [`/opt/rollcall/bin/${program}`, ...args]);
  return result && MISSING_PROGRAM.includes(result.exitCode)
    ? await engine.exec(id, [program, ...args])
    : result;
}
