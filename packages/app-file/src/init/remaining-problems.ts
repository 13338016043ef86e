import { CliError, type Text } from '@rollcall/deploy';
import { allProblems, readDocument } from '../app/read-app.ts';
import { parseComposeContent } from '../file/compose-services.ts';
import { runsAsNodes } from '../file/extension.ts';
import { isPublic, readPort } from '../file/port-mapping.ts';
import type { Problem } from '../file/problems.ts';
import { Project, type ProjectSession } from '../file/project.ts';
import type { Selection } from '../source/find-files.ts';
import type { InitResult } from './init.ts';

/**
 * Returns a line for each reason why `rollcall deploy` would reject the app file. It needs Compose, but no engine.
 *
 * @param isPrivate selects the public ports that are reported, such as those from a file outside the project
 */
export async function remainingProblems(
  selection: Selection,
  isPrivate: InitResult['isPrivate'],
  session: ProjectSession,
): Promise<readonly Text[]> {
  try {
    const project = await Project.find(selection, session);
    if (!project) return [];
    const { document } = await readDocument(project);
    const rejected = await allProblems(document, project);
    return project.describe([...publicPorts(document, isPrivate), ...rejected]);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return [error.message, ...error.adviceText];
  }
}

function publicPorts(document: unknown, isPrivate: InitResult['isPrivate']): Problem[] {
  return Object.entries(parseComposeContent(document)?.services ?? {}).flatMap(([name, service]) => {
    const open = (service.ports ?? [])
      .map((entry) => readPort(entry, {}))
      .filter((port) => isPublic(port) && isPrivate(name, port));
    if (open.length === 0 || runsAsNodes(service)) return [];
    const targets = open.map(({ target }) => target).join(', ');
    const reason = `makes ${targets} public on the server: add the address 127.0.0.1 in the file that defines it`;
    return [{ path: ['services', name, 'ports'], reason }];
  });
}
