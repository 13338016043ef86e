/** The content of the help. The terminal help and the CLI reference are both rendered from it. */

import { type Command, commandName, positionalNames, trailingOption } from '../commands/command.ts';
import { commandGroups } from '../commands/index.ts';
import type { Option } from '../options/options.ts';
import type { HelpEntry, HelpPage, HelpSection } from '../output/help-text.ts';

const GLOBAL_OPTIONS = [
  { term: '-h, --help', text: 'Show help' },
  { term: '--version', text: 'Show the version' },
];

/** The terminal help repeats the global options for each command. The CLI reference lists them once. */
export function withGlobalOptions(page: HelpPage): HelpPage {
  return { ...page, sections: [...page.sections, { heading: 'Global options', entries: GLOBAL_OPTIONS }] };
}

export function mainHelp(): HelpPage {
  const groups = Object.entries(commandGroups).map(([heading, commands]) => ({
    heading,
    entries: commands.map((command) => ({ term: commandName(command), text: command.summary })),
  }));
  return {
    usage: 'rollcall COMMAND [OPTIONS]',
    paragraphs: [
      'Zero-downtime load balancing and deploys for Docker containers.',
      'Run `rollcall COMMAND --help` for options and examples.',
    ],
    sections: [...groups, { heading: 'Global options', entries: GLOBAL_OPTIONS }],
    examples: [
      ['Describe the app in this directory in compose.yaml', 'rollcall init'],
      ['Build it and deploy it', 'rollcall deploy'],
      ['Run an image behind a load balancer, without a file', 'rollcall up --image my-app:1'],
    ],
  };
}

export function commandHelp(command: Command): HelpPage {
  const { usage, summary, details, options, examples } = command;
  const positional = positionalNames(command);
  const trailing = trailingOption(command);
  // Arguments come first and ungrouped options last, whatever the order of their definitions.
  const sections = new Map<string, HelpEntry[]>([['Arguments', []]]);
  const ungrouped: HelpEntry[] = [];
  for (const [name, option] of Object.entries(options)) {
    const isArgument = positional.includes(name) || name === trailing;
    const heading = isArgument ? 'Arguments' : option.group;
    const entry = isArgument
      ? { term: `${name === trailing ? '-- ' : ''}${name.toUpperCase()}`, text: option.description }
      : optionEntry(name, option);
    if (heading === undefined) ungrouped.push(entry);
    else sections.set(heading, [...(sections.get(heading) ?? []), entry]);
  }
  sections.set(sections.size > 1 ? 'General options' : 'Options', ungrouped);
  const placeholders = usage.slice(commandName(command).length).replace(/[<>]/g, '').replace('..', '...');
  const rest = trailing === undefined ? '' : ` [-- ${trailing.toUpperCase()}...]`;
  return {
    usage: `rollcall ${commandName(command)}${ungrouped.length > 0 ? ' [OPTIONS]' : ''}${placeholders.toUpperCase()}${rest}`,
    paragraphs: [`${summary}.`, ...details],
    sections: [...sections].flatMap(([heading, entries]): HelpSection[] =>
      entries.length > 0 ? [{ heading, entries }] : [],
    ),
    examples,
  };
}

function optionEntry(name: string, option: Option<unknown>): HelpEntry {
  const { kind, alias, placeholder, description, defaultText } = option;
  const long = `--${kind === 'switch' ? '[no-]' : ''}${name}${placeholder ? ` ${placeholder}` : ''}`;
  const notes = `${kind === 'list' ? ' [repeatable]' : ''}${defaultText ? ` [default: ${defaultText}]` : ''}`;
  return { term: alias ? `-${alias}, ${long}` : long, text: `${description}${notes}` };
}
