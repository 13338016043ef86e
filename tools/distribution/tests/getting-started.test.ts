import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { dockerTool, Stage, threeFreePorts, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { filesOf } from './guide.ts';
import { randomLetters, removeNamed } from './named.ts';
import { workspace } from './packed.ts';
import { Terminal } from './terminal.ts';
import { type Exchange, normalize, outputPattern, parseTranscript } from './transcript.ts';

const page = await readFile(join(workspace, 'docs/getting-started.md'), 'utf8');
const sections = page
  .split(/^## /m)
  .map((text) => ({ heading: text.split('\n')[0], exchanges: parseTranscript(text) }))
  .filter(({ exchanges }) => exchanges.length > 0);

/** Part of every name that the tutorial creates, so that it cannot collide with a developer's own cluster. */
const suffix = randomLetters();
let stage: Stage;
let terminal: Terminal;
/** The page's text and the test's, for each name and port. */
let substitutions: [shown: string, actual: string][];

beforeAll(async () => {
  stage = await Stage.open('getting-started');
  const [node, compose, [http, https, stats]] = await Promise.all([
    stage.nodeImage(),
    dockerTool('docker-compose'),
    threeFreePorts(),
  ]);
  substitutions = [
    ['node:22-slim', node],
    ['hello', `hello${suffix}`],
    ['8080', http],
    ['8443', https],
    ['1936', stats],
  ];
  terminal = await Terminal.withCli(await stage.directory(), { DOCKER_CONFIG: dirname(dirname(compose)) });
  for (const [name, text] of Object.entries(filesOf(page))) {
    await writeFile(join(terminal.directory, name), toActual(text));
  }
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, suffix);
  await stage?.close();
});

/** Replaces in a single pass, because a free port can contain the digits of another port. */
function substitute(text: string, pairs: readonly (readonly [string, string])[]): string {
  const replacements = new Map(pairs);
  const pattern = new RegExp([...replacements.keys()].join('|'), 'g');
  return text.replaceAll(pattern, (match) => replacements.get(match) ?? match);
}

function toActual(text: string): string {
  return substitute(text, substitutions);
}

function toShown(output: string): string {
  const reversed = substitutions.map(([shown, actual]) => [actual, shown] as const);
  return substitute(output, reversed);
}

/** Adds the options that suit a busy machine. */
function withOptions(command: string): string {
  // curl hides its progress meter only on a terminal.
  if (command.startsWith('curl ')) return `${command} --silent --show-error`;
  return /^rollcall (deploy|rollback)/.test(command) ? `${command} --ready-limit 600 --watch 1` : command;
}

async function replay({ command, output }: Exchange): Promise<void> {
  const line = toActual(withOptions(command));
  if (output === undefined) {
    await terminal.run(line);
    return;
  }
  const exitCode = output.includes("The app's last lines") ? 1 : 0;
  const check = async () => {
    const printed = await terminal.run(`{ ${line}; } 2>&1; echo "exit code $?"`);
    expect(normalize(toShown(printed)), command).toMatch(outputPattern(`${output}exit code ${exitCode}`));
    return true;
  };
  // The balancer chooses the node that responds, and issues certificates in the background.
  const isReadOnly = /^(curl |rollcall ps)/.test(command);
  await (isReadOnly ? until(`the page's output of ${command}`, check) : check());
}

// The sections build on each other: each starts from the state that the previous one left.
test.each(sections)('$heading prints what the page shows', async ({ exchanges }) => {
  for (const exchange of exchanges) await replay(exchange);
});
