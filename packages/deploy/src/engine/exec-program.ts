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

/**
 * A program for the Node.js in a container. It travels as its source text, so that it also runs in the images of earlier
 * versions. It must not refer to anything else in its file, apart from types.
 */
export type NodeProgram = (system: System, ...args: string[]) => unknown;

export interface System {
  readonly load: NodeJS.Process['getBuiltinModule'];
  readonly process: NodeJS.Process;
}

/** The arguments with which `node` runs a program. */
export function nodeArguments(program: NodeProgram, ...args: string[]): string[] {
  // esbuild's `keepNames` adds calls of `__name`.
  const source = `const __name = (value) => value; (${program})({ load: require, process }, ...process.argv.slice(1));`;
  return ['-e', source, ...args];
}
