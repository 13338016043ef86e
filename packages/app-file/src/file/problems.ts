/** What is wrong in an app file, and where. */
import { relative } from 'node:path';
import { CliError, counted, msg, type Text } from '@rollcall/deploy';
import * as v from 'valibot';
import type { ComposeFile } from '../source/find-files.ts';
import { mappingAt } from './values.ts';
import { parseWritten } from './yaml.ts';

export interface Problem {
  /** The keys from the top of the file, such as `['services', 'web', 'ports']`. */
  readonly path: readonly string[];
  /** Completes a sentence that starts with the key. It never contains a value, which could be a secret. */
  readonly reason: Text;
}

/** Turns a schema's issues into problems. The schema's messages are the reasons. */
export function issueProblems(issues: readonly v.BaseIssue<unknown>[], at: readonly string[]): Problem[] {
  return issues.map(({ path = [], message }) => ({
    path: [...at, ...path.flatMap(({ key }) => (typeof key === 'string' ? [key] : []))],
    reason: message,
  }));
}

/** Parses a mapping. The output omits the keys that have problems, so that later checks can report theirs too. */
export function parseValidKeys<Schema extends v.GenericSchema>(
  schema: Schema,
  value: unknown,
  at: readonly string[],
): { output: v.InferOutput<Schema> | undefined; problems: Problem[] } {
  const result = v.safeParse(schema, value, { message: 'has a value that Rollcall cannot read' });
  if (result.success) return { output: result.output, problems: [] };
  const invalid = result.issues.map(({ path }) => path?.[0].key);
  const valid = Object.entries(mappingAt(value)).filter(([key]) => !invalid.includes(key));
  const rest = v.safeParse(schema, Object.fromEntries(valid));
  return { output: rest.success ? rest.output : undefined, problems: issueProblems(result.issues, at) };
}

/** Returns a line for each problem, with its file, service and key. */
export function problemLines(
  problems: readonly Problem[],
  files: readonly ComposeFile[],
  directory: string,
): Text[] {
  const documents = files.map(({ path, text }) => ({ path, content: parseWritten(text) }));
  const lines = problems.map(({ path, reason }) => {
    // The last file that has most of the path is the one that set the key.
    const depths = documents.map(({ content }) => depthIn(content, path));
    const file = relative(directory, documents[depths.lastIndexOf(Math.max(...depths))]?.path ?? directory);
    const [section, service, ...keys] = path;
    const place =
      section === 'services' && service !== undefined
        ? `service ${service}: ${keys.join('.') || 'its name'}`
        : path.join('.');
    return msg`${file}: ${place} ${reason}`;
  });
  return [...new Map(lines.map((line) => [String(line), line])).values()];
}

export function invalidFile(lines: readonly Text[]): CliError {
  return new CliError('APP_FILE_INVALID', `the Compose file has ${counted(lines.length, 'problem')}`, {
    advice: [...lines, 'Nothing was changed. The app file reference in the manual lists the supported keys.'],
  });
}

function depthIn(content: unknown, [key, ...rest]: readonly string[]): number {
  if (key === undefined || typeof content !== 'object' || content === null || !(key in content)) return 0;
  return 1 + depthIn((content as Record<string, unknown>)[key], rest);
}
