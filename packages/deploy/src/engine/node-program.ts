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
