import { CliError } from '../../model/errors.ts';
import { serverName } from '../../model/server-name.ts';
import { compileApp } from '../app/file/compile.ts';
import { Project, type ProjectSession } from '../app/file/project.ts';
import { localMountProblems } from '../app/read-app.ts';

/** Returns a line for each reason why `rollcall deploy` would reject the app file. It needs Compose, but no engine. */
export async function remainingProblems(
  files: readonly string[],
  session: ProjectSession,
): Promise<readonly string[]> {
  try {
    const project = await Project.find(files, session);
    if (!project) return [];
    const { app, problems } = compileApp((await project.read()).document);
    const isRemote = serverName(app?.cluster.host) !== undefined;
    return project.describe(app && isRemote ? await localMountProblems(app, project) : problems);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return [error.message, ...error.advice];
  }
}
