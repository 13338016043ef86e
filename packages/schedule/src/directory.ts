/** The files that the schedulers of one task share. Only the holder of the lock writes the state. */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';
import { type State, stateSchema } from './state.ts';

/** While this file exists, scheduled times pass without a run. */
export const PAUSED_FILE = 'paused';
/** Creating this file requests one run, even of a paused task. */
export const REQUESTED_FILE = 'requested';
const STATE_FILE = 'state.json';

const stateFile = v.pipe(v.string(), v.parseJson(), stateSchema);

export interface Contents {
  /** Undefined if the file is missing or damaged. Starting afresh repeats no run. */
  readonly stored: State | undefined;
  readonly isPaused: boolean;
  readonly isRequested: boolean;
}

export async function readDirectory(directory: string): Promise<Contents> {
  const names = await readdir(directory);
  const parsed = v.safeParse(stateFile, await readIfPresent(join(directory, STATE_FILE)));
  return {
    stored: parsed.success ? parsed.output : undefined,
    isPaused: names.includes(PAUSED_FILE),
    isRequested: names.includes(REQUESTED_FILE),
  };
}

export async function writeState(directory: string, state: State): Promise<void> {
  await writeIfChanged(join(directory, STATE_FILE), `${JSON.stringify(state)}\n`);
}

export async function clearRequest(directory: string): Promise<void> {
  await rm(join(directory, REQUESTED_FILE), { force: true });
}
