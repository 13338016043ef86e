import { CliError } from '@rollcall/deploy';
import { EXTENSION } from '../file/extension.ts';
import { Project, type ProjectSession } from '../file/project.ts';
import { mappingAt } from '../file/values.ts';
import { decideMounts, type NewDecisions } from '../mounts/decide.ts';
import type { Selection } from '../source/find-files.ts';
import { Draft } from './draft.ts';
import type { InitResult } from './init.ts';
import { readSource, writeSource } from './sources.ts';
import { scalarText } from './yaml-text.ts';

const MOUNTS = [EXTENSION, 'mounts'];

/**
 * Adds `x-rollcall.mounts` to the file that `init` has completed. Compose resolves the paths, as it does for a deploy.
 *
 * @throws CliError `FILE_UNFIT`
 */
export async function recordMounts(
  result: InitResult,
  selection: Selection,
  session: ProjectSession,
): Promise<InitResult> {
  const decided = await decide(selection, session);
  if (!decided) return result;
  const { path, edits } = result;
  const { directory, mounts, warnings } = decided;
  const source = await readSource(path);
  const draft = new Draft(source.text);
  if (directory) draft.set([EXTENSION, 'directory'], scalarText(directory));
  // A draft does not quote keys.
  if (Object.keys(mounts).every((key) => /^(\.|~\/)[\w./@+-]*$/.test(key))) {
    for (const [key, value] of Object.entries(mounts)) draft.set([...MOUNTS, key], flowText(value));
  } else draft.set(MOUNTS, flowText({ ...mappingAt(draft.get(MOUNTS)), ...mounts }));
  if (draft.changes.length === 0) return result;
  if (!draft.isAsIntended())
    return { ...result, warnings: [...result.warnings, ...draft.changes.map((change) => `Add ${change}`)] };
  await writeSource(source, draft.text);
  const changes = [...(edits.find((each) => each.path === path)?.changes ?? []), ...draft.changes];
  return {
    ...result,
    edits: [{ path, changes }, ...edits.filter((each) => each.path !== path)],
    warnings: [...result.warnings, ...warnings],
  };
}

/** Undefined if Compose cannot read the project, which `remainingProblems` reports. */
async function decide(selection: Selection, session: ProjectSession): Promise<NewDecisions | undefined> {
  try {
    const project = await Project.find(selection, session);
    return project && (await decideMounts((await project.read()).document, project));
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

function flowText(value: unknown): string {
  if (typeof value === 'string') return scalarText(value);
  const entries = Object.entries(mappingAt(value)).map(
    ([key, each]) => `${scalarText(key)}: ${flowText(each)}`,
  );
  return `{ ${entries.join(', ')} }`;
}
