import { CliError, CommandExit, commandLine, EXIT, msg } from '@rollcall/deploy';
import { withDefaults } from '@rollcall/drivers/internal';
import { commandName } from './commands/command.ts';
import { findCommand } from './commands/index.ts';
import type { CustomHost, Host } from './host.ts';
import { clearLiveLines } from './output/terminal-progress.ts';
import { createPaint } from './output/text.ts';
import { parseCommandLine } from './parser/parse.ts';
import { runCommand } from './parser/run.ts';
import { Suggestions } from './parser/suggestions.ts';

/**
 * Runs `rollcall` with the given command-line arguments.
 *
 * @returns the exit code; errors have been written to `host.stderr`
 */
export async function rollcall(words: readonly string[], given: CustomHost): Promise<number> {
  // These may be getters of a class.
  const { stdout, stderr, signal } = given;
  const host: Host = {
    ...given,
    stdout,
    stderr,
    signal,
    connect: async () => withDefaults(await given.connect()),
  };
  const suggestions = new Suggestions(words);
  try {
    const parsed = await parseCommandLine(words, host);
    if (parsed) await runCommand(parsed, host, suggestions);
    return EXIT.done;
  } catch (error) {
    return error instanceof CommandExit ? error.exitCode : report(error, words, host, suggestions);
  }
}

/** Writes an error to stderr. @returns the exit code */
export function report(
  error: unknown,
  words: readonly string[],
  { stderr }: Pick<Host, 'stderr'>,
  suggestions = new Suggestions(words),
): number {
  const paint = createPaint(stderr);
  clearLiveLines(stderr);
  if (!(error instanceof CliError)) {
    const details = error instanceof Error ? (error.stack ?? error.message) : String(error);
    stderr.write(`${paint('red', 'rollcall: internal error, please report it:')}\n${details}\n`);
    return EXIT.bug;
  }
  const { message, code, adviceText: advice, exitCode } = error;
  if (message === '') return exitCode;
  const command = findCommand(words[0]);
  const help = command ? commandLine(`${commandName(command)} --help`) : commandLine('--help');
  const lines = code === 'USAGE' ? [...advice, msg`See \`${help}\`.`] : advice;
  stderr.write(`${paint('red', 'rollcall:')} ${message} ${paint('gray', `[${code}]`)}\n`);
  for (const line of lines) stderr.write(`  ${suggestions.render(line)}\n`);
  return exitCode;
}
