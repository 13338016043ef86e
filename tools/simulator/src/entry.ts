/** The only way into the commands. It replaces the two programs that they run locally: Compose and Git. */

import { Checkout, Project } from '@rollcall/app-file';
import { CliError } from '@rollcall/deploy';
import { report } from '../../../packages/cli/src/cli.ts';
import type { Host } from '../../../packages/cli/src/host.ts';
import { type ParsedCommand, parseCommandLine } from '../../../packages/cli/src/parser/parse.ts';
import { runCommand } from '../../../packages/cli/src/parser/run.ts';
import { Suggestions } from '../../../packages/cli/src/parser/suggestions.ts';

/** yargs takes longer than a simulated deploy. */
const parsedLines = new Map<string, [ParsedCommand, Suggestions]>();
/** By working directory. */
const projects = new Map<string | undefined, Partial<Project> | undefined>([['/', undefined]]);

// Test files share a process, so other directories keep their real files.
const [findProject, readCheckout] = [Project.find.bind(Project), Checkout.read.bind(Checkout)];
Project.find = async (selection, session) =>
  projects.has(session.directory)
    ? (projects.get(session.directory) as Project | undefined)
    : await findProject(selection, session);
Checkout.read = async (directory) => (projects.has(directory) ? undefined : await readCheckout(directory));

/**
 * @param file the app file in the working directory, as `docker compose config` prints it
 * @returns `done`, or the code of the error that the command has reported
 */
export async function runLine(line: string, file: object | undefined, host: Host): Promise<string> {
  const words = line.split(' ');
  const [parsed, suggestions] = parsedLines.get(line) ?? [
    await parseCommandLine(words, host),
    new Suggestions(words),
  ];
  if (!parsed) throw new Error(`"${line}" is not a command`);
  parsedLines.set(line, [parsed, suggestions]);
  try {
    await runCommand(parsed, { ...host, directory: file ? directoryOf(file) : '/' }, suggestions);
    return 'done';
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    report(error, words, host, suggestions);
    return error.code;
  }
}

const directories = new Map<string, string>();

function directoryOf(document: object): string {
  const text = JSON.stringify(document);
  const directory = directories.get(text) ?? `/checkout-${directories.size}`;
  directories.set(text, directory);
  projects.set(directory, {
    directory,
    files: [{ path: `${directory}/compose.yaml`, text }],
    envFiles: [],
    envSources: [],
    hidden: [],
    variables: async () => ({}),
    variant: async () => projects.get(directory) as Project,
    read: async (_, name) => ({ document: { ...document, ...(name && { name }) }, warnings: [] }),
    describe: (problems) => problems.map((each) => JSON.stringify(each)),
    reject: Project.prototype.reject,
  });
  return directory;
}
