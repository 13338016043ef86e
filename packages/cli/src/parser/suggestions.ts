import { renderText, type Text } from '@rollcall/deploy';
import { shellQuote } from '@rollcall/docker';
import { Parser } from 'yargs/helpers';
import { namedOptions } from '../commands/command.ts';
import { findCommand } from '../commands/index.ts';
import { clusterOptions } from '../options/common-options.ts';
import { COMMAND } from '../output/text.ts';

/** The values of the options that select a cluster, by option name. */
type Selection = Readonly<Record<string, readonly string[]>>;

/** Makes the commands that messages suggest act on the same cluster as the user's command line. */
export class Suggestions {
  readonly #selection: Selection;
  #composeProject: string | undefined;

  constructor(commandLine: readonly string[]) {
    this.#selection = parseSelection(commandLine);
  }

  /** Only `deploy --compose` finds a project that Compose manages by its files. Other commands need its name. */
  useComposeProject(name: string): void {
    this.#composeProject = name;
  }

  render(text: Text): string {
    return renderText(text, (line) => {
      const words = line.split(' ');
      const end = words.includes('--') ? words.indexOf('--') : words.length;
      const own = words.slice(0, end);
      return [COMMAND, ...own, ...this.#missingOptions(own), ...words.slice(end)].join(' ');
    });
  }

  #missingOptions(words: readonly string[]): string[] {
    if (!findCommand(words[0]) || words.includes('--help')) return [];
    const project = words.includes('--compose') ? undefined : this.#composeProject;
    const selection: Selection = project === undefined ? this.#selection : { cluster: [project] };
    return Object.entries(parseSelection(words))
      .filter(([, given]) => given.length === 0)
      .flatMap(([name]) => (selection[name] ?? []).map((value) => `--${name} ${quoteIfNeeded(value)}`));
  }
}

/**
 * Returns an entry for each cluster option that the command accepts. The command line may be invalid, because usage
 * errors suggest commands too.
 */
function parseSelection(words: readonly string[]): Selection {
  const command = findCommand(words[0]);
  const options = Object.entries(command ? namedOptions(command) : clusterOptions).filter(
    // `up` has an --env-file with another meaning.
    ([, { parse }]) => Object.values(clusterOptions).some((each) => each.parse === parse),
  );
  const names = options.map(([name]) => name);
  const parsed = Parser([...words], {
    string: names,
    alias: Object.fromEntries(options.map(([name, { alias }]) => [name, alias ?? []])),
  });
  return Object.fromEntries(names.map((name) => [name, [parsed[name]].flat().filter(Boolean).map(String)]));
}

function quoteIfNeeded(word: string): string {
  return /^[\w./:@-]+$/.test(word) ? word : shellQuote(word);
}
