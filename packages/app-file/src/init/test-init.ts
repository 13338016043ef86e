import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { joinText } from '@rollcall/deploy';
import { expect, onTestFinished } from 'vitest';
import { mappingAt } from '../file/values.ts';
import { type InitOptions, initAppFile, readDowntimes } from './init.ts';
import { readData } from './yaml-text.ts';

export const SERVER = { host: 'ssh://deploy@example.com' };
const OMITTED = { host: undefined, https: undefined, service: undefined, route: undefined, port: undefined };

/** Runs `init`, and checks that a second run changes nothing. @param text empty for no Compose file */
export async function init(
  text: string,
  options: Partial<InitOptions> = {},
  files: Record<string, string> = {},
) {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-init-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const all = { ...(text && { 'compose.yaml': text }), Dockerfile: 'FROM python\nEXPOSE 8000\n', ...files };
  for (const [name, content] of Object.entries(all)) {
    await mkdir(dirname(join(directory, name)), { recursive: true });
    await writeFile(join(directory, name), content);
  }
  const run = () => initAppFile(directory, { file: [], ...OMITTED, ...options });
  const { notes, warnings, tasks = [] } = await run();
  expect((await run()).edits).toEqual([]);
  const read = async (name: string) => mappingAt(readData(await readFile(join(directory, name), 'utf8')));
  const data = await read('compose.yaml');
  const services = Object.entries(mappingAt(data['services']));
  const keys = Object.fromEntries(services.map(([name, each]) => [name, mappingAt(each)['x-rollcall']]));
  const downtimes = await readDowntimes(directory, { file: [], ...OMITTED });
  return {
    data,
    keys,
    read,
    downtimes,
    tasks: String(joinText(tasks, '\n')),
    output: String(joinText([...notes, ...warnings], '\n')),
  };
}
