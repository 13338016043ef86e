/** Explains an invalid command line and suggests a correction. */

import { CliError, didYouMean, msg, suggest } from '@rollcall/deploy';
import {
  type Command,
  commandName,
  namedOptions,
  positionalNames,
  trailingOption,
} from '../commands/command.ts';
import { commands } from '../commands/index.ts';

/** Maps the commands of similar tools to their equivalents in `rollcall`. */
const SYNONYMS: ReadonlyMap<string, readonly string[]> = new Map([
  ['stop', ['down', 'drain', 'scale', 'remove']],
  ['start', ['deploy', 'up']],
  ['shell', ['exec', 'run']],
  ['console', ['run', 'exec']],
  ['create', ['up']],
  ['update', ['deploy', 'up', 'upgrade']],
  ['rollout', ['deploy']],
  ['delete', ['down', 'remove', 'scale']],
  ['destroy', ['down']],
  ['kill', ['down', 'remove']],
  ['rm', ['remove', 'down', 'scale']],
  ['list', ['ps']],
  ['ls', ['ps']],
  ['status', ['ps', 'why']],
  ['top', ['ps']],
  ['inspect', ['why', 'ps']],
  ['describe', ['why', 'ps']],
  ['events', ['why', 'logs']],
  ['history', ['releases', 'why']],
  ['recover', ['restore']],
  ['recovery', ['restore']],
  ['config', ['render']],
  ['join', ['add']],
  ['connect', ['add']],
  ['cordon', ['drain']],
  ['undrain', ['drain']],
]);

/** The names of the options and arguments that select nodes, which are easily confused. */
const TARGET_NAMES = ['service', 'node', 'target'];

const YAML_FILE = /\.ya?ml$/;

/** @returns undefined for a command that exists, an option, or no word at all */
export function unknownCommand(name = ''): CliError | undefined {
  if (/^-v$/i.test(name)) return new CliError('USAGE', `unknown option ${name}; did you mean --version?`);
  const names = [...commands.map(commandName), 'help'];
  if (name === '' || name.startsWith('-') || names.includes(name)) return undefined;
  const problem = `unknown command "${name}"`;
  const meant = SYNONYMS.get(name.toLowerCase());
  if (!meant) return new CliError('USAGE', `${problem}${didYouMean(name, [...names, '--version'])}`);
  return new CliError('USAGE', problem, {
    advice: commands
      .filter((each) => meant.includes(commandName(each)))
      .map(({ usage, summary }) => msg`${suggest(usage)}: ${summary}`),
  });
}

/**
 * Returns an error for the first option that the command does not have.
 *
 * @param words the words between the command's name and `--`
 */
export function unknownOption(words: readonly string[], command: Command): CliError | undefined {
  const known = optionNames(command);
  for (const word of words) {
    const [, dashes = '', name = ''] = /^(--?)([A-Za-z][^=\s]*)/.exec(word) ?? [];
    const isLong = dashes === '--' && !known.includes(name) && !known.includes(name.replace(/^no-/, ''));
    // yargs would read several letters after one dash as separate options.
    const isName = dashes === '-' && name.length > 1 && known.includes(name.toLowerCase());
    if (isLong || isName) return noSuchOption(`${dashes}${name}`, name, command);
  }
  return undefined;
}

/** Returns an error for `-f FILE` if the command, unlike the others, reads -f as --follow. */
export function fileAfterFollow(words: readonly string[], command: Command): CliError | undefined {
  const file = words.find((word, index) => words[index - 1] === '-f' && YAML_FILE.test(word));
  if (file === undefined || namedOptions(command)['follow']?.alias !== 'f') return undefined;
  return new CliError(
    'USAGE',
    `-f means --follow in \`${commandName(command)}\`; did you mean --file ${file}?`,
  );
}

/** @param words the words after `--` */
export function unexpectedTrailing(words: readonly string[], command: Command): CliError | undefined {
  if (words.length === 0 || trailingOption(command) !== undefined) return undefined;
  const problem = `\`${commandName(command)}\` takes nothing after --, but got ${JSON.stringify(words.join(' '))}`;
  return new CliError('USAGE', problem, {
    advice: msg`To change a service's command, use ${suggest('up --service NAME -- COMMAND')}.`,
  });
}

function noSuchOption(written: string, name: string, command: Command): CliError {
  return new CliError(
    'USAGE',
    `\`${commandName(command)}\` has no option ${written}${optionHint(name, command)}`,
  );
}

function optionHint(name: string, command: Command): string {
  if (name === trailingOption(command)) return `; put the ${name} after --`;
  const [argument] = positionalNames(command);
  const isArgument =
    name === argument || (TARGET_NAMES.includes(name) && TARGET_NAMES.includes(argument ?? ''));
  if (argument && isArgument) return `; write \`${commandName(command)} ${argument.toUpperCase()}\``;
  return didYouMean(name, optionNames(command), '--');
}

/** An extra argument usually means that its option name was left out. Returns the values by option name. */
function likelyOptions(argument: string): Record<string, string> {
  if (/^\d+$/.test(argument)) return { nodes: argument, port: argument };
  const [, hostPort, appPort] = /^(?:[\d.]+:)?(\d+):(\d+)$/.exec(argument) ?? [];
  if (hostPort && appPort) return { http: hostPort, port: appPort };
  if (/^\w+=/.test(argument)) return { env: argument };
  if (YAML_FILE.test(argument)) return { file: argument };
  if (/:\/(?!\/)/.test(argument)) return { volume: argument };
  if (/^(\/|\*\.|tcp:|tls:|sni:)/.test(argument)) return { route: argument };
  return /[:/]/.test(argument) ? { image: argument } : { service: argument };
}

/** Whether the option before an extra argument would accept it as the second word of its value. */
function continuesValue(argument: string, words: readonly string[], command: Command): boolean {
  const before = words.slice(0, words.lastIndexOf(argument)).join(' ');
  const [, name, value] = /(?:^| )--?([\w-]+)[ =](\S+)$/.exec(before) ?? [];
  if (name === undefined) return false;
  const options = namedOptions(command);
  const option = options[name] ?? Object.values(options).find(({ alias }) => alias === name);
  if (!option || option.kind === 'flag' || option.kind === 'switch') return false;
  try {
    option.parse([`${value} ${argument}`], name);
    return true;
  } catch {
    return false;
  }
}

/** Translates a yargs message into a usage error. */
export function usageError(
  message: string,
  words: readonly string[],
  command: Command | undefined,
): CliError {
  const [, valueless] = /^Not enough arguments following: (\S+)$/.exec(message) ?? [];
  if (valueless !== undefined) {
    return new CliError('USAGE', `${valueless.length > 1 ? '--' : '-'}${valueless} requires a value`);
  }
  const [, unknown] = /^Unknown arguments?: (.+)$/.exec(message) ?? [];
  const first = words.find((word) => unknown?.split(', ').includes(word.replace(/^-/, '')));
  if (!command || first === undefined) return new CliError('USAGE', message);
  if (first.startsWith('-')) return noSuchOption(first, '', command);
  if (first === 'help') return new CliError('USAGE', 'unexpected "help"; did you mean --help?');
  const option = Object.entries(likelyOptions(first)).find(([name]) => name in namedOptions(command));
  const hint = option ? `; did you mean --${option.join(' ')}?` : '';
  const problem = `\`${commandName(command)}\` does not take ${JSON.stringify(first)}`;
  const advice = [
    ...(continuesValue(first, words, command) ? ['Put quotes around a value that contains spaces.'] : []),
    ...(trailingOption(command) === undefined ? [] : ['A command for the app goes after --.']),
  ];
  return new CliError('USAGE', `${problem}${hint}`, { advice });
}

function optionNames(command: Command): string[] {
  return [...Object.keys(namedOptions(command)), 'help', 'version'];
}
