import { VERSION } from '@rollcall/drivers';
import yargs, { type Argv } from 'yargs';
import { type Command, positionalNames } from '../commands/command.ts';
import { COMPLETION_REQUEST } from '../commands/completion.ts';
import { commands, findCommand } from '../commands/index.ts';
import type { Host } from '../host.ts';
import type { Option } from '../options/options.ts';
import { type HelpPage, helpText } from '../output/help-text.ts';
import { completeNames } from './complete.ts';
import { commandHelp, mainHelp, withGlobalOptions } from './help.ts';
import {
  fileAfterFollow,
  unexpectedTrailing,
  unknownCommand,
  unknownOption,
  usageError,
} from './usage-errors.ts';

export interface ParsedCommand {
  readonly command: Command;
  readonly values: Readonly<Record<string, unknown>>;
}

const DEFAULT_COLUMNS = 100;

type Done = (words: string[]) => void;
type Defaults = (onCompleted: (error: Error | null, usual: string[] | undefined) => void) => void;

/**
 * Parses the command line. If it requests the help, the version or completions, this prints them and returns
 * undefined.
 *
 * @throws CliError `USAGE`
 */
export async function parseCommandLine(
  line: readonly string[],
  host: Host,
): Promise<ParsedCommand | undefined> {
  let parsed: ParsedCommand | undefined;
  let failure: Error | undefined;
  const { words, trailing } = splitAtDashes(line);
  const [first = '', ...rest] = words;
  const named = findCommand(first);
  const unknown = named
    ? (unknownOption(rest, named) ?? fileAfterFollow(rest, named) ?? unexpectedTrailing(trailing, named))
    : unknownCommand(first === 'help' ? rest[0] : first);
  if (unknown) throw unknown;
  const names = await completeNames(words, host);
  const help = requestedHelp(words);
  if (help) {
    host.stdout.write(helpText(help, host.stdout.columns || DEFAULT_COLUMNS));
    return undefined;
  }
  const parser = yargs()
    .scriptName('rollcall')
    .locale('en')
    // The help is handled above. Declaring the option here makes the shell complete it.
    .help(false)
    .option('help', { alias: 'h', type: 'boolean', describe: 'Show help' })
    // yargs lays out its own help after every command, and wrapping it is most of that work.
    .wrap(null)
    .version(VERSION)
    .strict()
    .demandCommand(1, 'a command is missing')
    .parserConfiguration({
      'greedy-arrays': false,
      'dot-notation': false,
      'camel-case-expansion': false,
      // yargs would read the flag --no-tty as the negation of --tty.
      'boolean-negation': !Object.keys(named?.options ?? {}).some((name) => name.startsWith('no-')),
    })
    // yargs' own command for the script stays hidden, because it cannot take the shell as an argument.
    .completion('yargs-completion', false, (_word: string, _raw: unknown, defaults: Defaults, done: Done) =>
      names ? done(names) : defaults((_error, usual = []) => done(usual)),
    )
    .showHelpOnFail(false)
    .exitProcess(false)
    .fail((message, error) => {
      failure ??=
        error && error.name !== 'YError'
          ? error
          : usageError(error?.message ?? message ?? 'invalid command line', rest, named);
    });
  for (const command of commands) {
    parser.command(
      command.usage,
      command.summary,
      (sub) => declareOptions(sub, command),
      (raw) => {
        parsed = { command, values: parseValues(command, raw, trailing) };
      },
    );
  }
  await parser.parseAsync(words.flatMap(withEmptyValue), {}, (_error, _raw, output) => {
    if (output && !failure) host.stdout.write(`${output}\n`);
  });
  if (failure) throw failure;
  return parsed;
}

/** yargs would silently drop the words after `--`. */
function splitAtDashes(line: readonly string[]): { words: readonly string[]; trailing: readonly string[] } {
  const at = line.indexOf('--');
  if (at < 0 || !findCommand(line[0])) return { words: line, trailing: [] };
  return { words: line.slice(0, at), trailing: line.slice(at + 1) };
}

/** The shell turns `--entrypoint=""` into `--entrypoint=`, which yargs takes for an option without a value. */
function withEmptyValue(word: string): string[] {
  return word === '--entrypoint=' ? ['--entrypoint', ''] : [word];
}

/** Returns the page for `--help`, `-h` or `help [COMMAND]`; undefined if the words do not request help. */
function requestedHelp(words: readonly string[]): HelpPage | undefined {
  if (words[0] === COMPLETION_REQUEST) return undefined;
  if (words[0] !== 'help' && !words.some((word) => word === '--help' || word === '-h')) return undefined;
  const command = words.map(findCommand).find((each) => each !== undefined);
  return command ? withGlobalOptions(commandHelp(command)) : mainHelp();
}

function declareOptions(parser: Argv, command: Command): Argv {
  const positional = positionalNames(command);
  for (const [name, option] of Object.entries(command.options)) {
    if (positional.includes(name)) parser.positional(name, { describe: option.description, type: 'string' });
    else if (option.kind !== 'trailing') parser.option(name, yargsOption(option));
  }
  return parser;
}

function yargsOption({ kind, description, alias }: Option<unknown>) {
  return {
    describe: description,
    ...(kind === 'flag' || kind === 'switch'
      ? { type: 'boolean' as const }
      : { type: 'array' as const, string: true, requiresArg: true }),
    ...(alias !== undefined && { alias }),
  };
}

function parseValues(
  command: Command,
  raw: Readonly<Record<string, unknown>>,
  trailing: readonly string[],
): Record<string, unknown> {
  const positional = positionalNames(command);
  return Object.fromEntries(
    Object.entries(command.options).map(([key, option]) => {
      if (option.kind === 'trailing')
        return [key, option.parse(trailing.length > 0 ? trailing : undefined, '--')];
      const name = positional.includes(key) ? key.toUpperCase() : `--${key}`;
      const value = raw[key];
      const isGiven = value !== undefined && (value !== false || option.kind === 'switch');
      return [key, option.parse(isGiven ? [value].flat().map(String) : undefined, name)];
    }),
  );
}
