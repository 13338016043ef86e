import type { Clock, Engine, Progress, Session, Text } from '@rollcall/deploy';
import type { ImageHost } from '@rollcall/drivers';
import type { Host } from '../host.ts';
import type { Options, ValuesOf } from '../options/options.ts';

/** The host, and the progress display that all layers share during one command. */
export interface CommandHost
  extends Host,
    Pick<Session, 'unlock' | 'relock' | 'lockServer'>,
    Pick<ImageHost, 'deferredImages'> {
  readonly progress: Progress;
  readonly clock: Clock;
  /** Completes each suggested command with the program's name and the options that select the cluster. */
  render(text: Text): string;
  /** Renders a text to stdout. */
  print(text: Text): void;
  printJson(value: unknown): void;
  /** Directs suggested commands to a project that Compose manages. */
  useComposeProject(name: string): void;
  /**
   * Holds a cluster's lock until the command finishes. A read-only command takes none, nor by default a dry run.
   *
   * @returns whether the command may change the cluster
   */
  lock(engine: Engine, cluster: string, options?: { readonly inDryRun: true }): Promise<boolean>;
}

export interface Command<O extends Options = Options> {
  /** The name and the positional arguments, as in `scale <nodes>`. `[name]` is optional. */
  readonly usage: string;
  /** One line for the list of commands. */
  readonly summary: string;
  /** Paragraphs for the command's own help. */
  readonly details: readonly string[];
  /** The options and the positional arguments, by name. */
  readonly options: O;
  readonly examples: readonly (readonly [comment: string, commandLine: string])[];
  /** Whether it changes the cluster and therefore holds the cluster's lock. */
  readonly locks: boolean;
  /** After Ctrl-C, it gets as long as it needs to revert its changes. */
  readonly revertsOnInterrupt?: true;
  /** @throws CliError for every failure that the user can act on */
  run(values: ValuesOf<O>, host: CommandHost): Promise<void>;
}

export function defineCommand<const O extends Options>(command: Command<O>): Command<O> {
  return command;
}

export function commandName({ usage }: Pick<Command, 'usage'>): string {
  return usage.split(' ')[0] ?? '';
}

/** Returns the name of the option that takes the words after `--`, if the command has one. */
export function trailingOption({ options }: Pick<Command, 'options'>): string | undefined {
  return Object.keys(options).find((name) => options[name]?.kind === 'trailing');
}

export function positionalNames({ usage }: Pick<Command, 'usage'>): string[] {
  return [...usage.matchAll(/[<[]([a-z-]+)(?:\.\.)?[>\]]/g)].map(([, name]) => name ?? '');
}

/** Returns the options that are written as `--NAME`. */
export function namedOptions(command: Pick<Command, 'usage' | 'options'>): Options {
  const unnamed = [...positionalNames(command), trailingOption(command)];
  return Object.fromEntries(Object.entries(command.options).filter(([name]) => !unnamed.includes(name)));
}
