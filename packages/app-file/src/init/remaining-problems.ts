import { CliError, serverName, type Text } from '@rollcall/deploy';
import { compileApp } from '../file/compile.ts';
import type { Problem } from '../file/problems.ts';
import { Project, type ProjectSession } from '../file/project.ts';
import { localMountProblems } from '../read-app.ts';
import { parseComposeContent } from './compose-services.ts';
import { isPublic, readPort } from './port-mapping.ts';

/**
 * Returns a line for each reason why `rollcall deploy` would reject the app file. It needs Compose, but no engine.
 *
 * @param isForServer also reports the ports that are still public, such as those from `include` or `extends`
 */
export async function remainingProblems(
  files: readonly string[],
  isForServer: boolean,
  session: ProjectSession,
): Promise<readonly Text[]> {
  try {
    const project = await Project.find({ file: files }, session);
    if (!project) return [];
    const { document } = await project.read();
    const { app, problems } = compileApp(document);
    const isRemote = serverName(app?.cluster.host) !== undefined;
    const rejected = app && isRemote ? await localMountProblems(app, project) : problems;
    return project.describe([...(isForServer ? publicPorts(document) : []), ...rejected]);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return [error.message, ...error.adviceText];
  }
}

function publicPorts(document: unknown): Problem[] {
  return Object.entries(parseComposeContent(document)?.services ?? {}).flatMap(([name, service]) => {
    const open = (service.ports ?? []).map((entry) => readPort(entry, {})).filter(isPublic);
    if (open.length === 0 || service['x-rollcall']) return [];
    const targets = open.map(({ target }) => target).join(', ');
    const reason = `makes ${targets} public on the server: add the address 127.0.0.1 in the file that defines it`;
    return [{ path: ['services', name, 'ports'], reason }];
  });
}
