import { CliError, type Engine } from '@rollcall/deploy';
import { report } from '../cli.ts';
import type { Host } from '../host.ts';
import { parseCommandLine } from '../parser/parse.ts';
import { runCommand } from '../parser/run.ts';
import { Suggestions } from '../parser/suggestions.ts';

/** A host for unit tests that records stdout and stderr together. */
export function recordingHost(overrides: Partial<Host> = {}): Host & { text(): string } {
  const chunks: string[] = [];
  const output = { write: (chunk: string) => chunks.push(chunk) };
  return {
    stdout: output,
    stderr: output,
    signal: new AbortController().signal,
    connect: () => Promise.reject(new Error('this test has no engine')),
    text: () => chunks.join(''),
    ...overrides,
  };
}

/** Runs a command without its lock, by default on an empty engine. @returns its output */
export async function runUnlocked(line: string, overrides: Partial<Engine> = {}): Promise<string> {
  const nothing = async () => undefined;
  const volumes: Partial<Engine['volumes']> = { readFiles: async () => new Map(), list: async () => [] };
  const engine = {
    containers: async () => [],
    network: nothing,
    networks: async () => [],
    imageId: nothing,
    readFile: nothing,
    finishedImage: nothing,
    imageVariables: async () => ({}),
    imageVolumes: async () => [],
    volumes,
    ...overrides,
  } as Engine;
  const host = recordingHost({ connect: async () => engine });
  const words = line.split(' ');
  const parsed = await parseCommandLine(words, host);
  if (!parsed) return host.text();
  const { command, values } = parsed;
  await runCommand({ command: { ...command, locks: false }, values }, host, new Suggestions(words)).catch(
    (error) => (error instanceof CliError ? report(error, words, host) : Promise.reject(error)),
  );
  return host.text();
}
