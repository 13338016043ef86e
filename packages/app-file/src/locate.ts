/** Finds the cluster that a command is for. */

import { CliError, DEFAULT_CLUSTER, isClusterName, type PreviewId, previewId } from '@rollcall/deploy';
import * as v from 'valibot';
import { EXTENSION, engineHost, extensionOf } from './file/extension.ts';
import { issueProblems } from './file/problems.ts';
import { Project, type ProjectSession } from './file/project.ts';
import { referencesIn } from './file/shell-variables.ts';
import { boolean, mappingAt } from './file/values.ts';
import { parseWritten } from './file/yaml.ts';
import { placementProject } from './preview/env-file.ts';
import type { Selection } from './source/find-files.ts';

export interface ClusterLocation {
  readonly name: string;
  /** The engine's address; undefined for the engine that `docker` uses. */
  readonly host: string | undefined;
  readonly isFromFile: boolean;
  /** The names of the services in the app file. */
  readonly services: readonly string[];
  /** The directory of the app file, unless the command line names the cluster. */
  readonly directory?: string;
  /** Whether the app file protects the cluster, which the server may not know yet. */
  readonly isProtected?: boolean;
  /** Set if the cluster has to be a preview. */
  readonly preview?: PreviewId;
}

export interface ClusterSelection extends Selection {
  readonly cluster: string | undefined;
  readonly preview?: string | undefined;
}

interface Identity {
  readonly name: string;
  readonly host: unknown;
  readonly protect: unknown;
  readonly services: readonly string[];
}

/**
 * Returns the cluster of the app file, if there is one. A cluster on the command line is looked for on that file's
 * host. Only the name and the host are validated, so a problem elsewhere in the file does not prevent a rollback.
 *
 * @throws CliError `APP_FILE_INVALID`, `COMPOSE_ABSENT`, `COMPOSE_FAILED`, `USAGE`
 */
export async function locateCluster(
  selection: ClusterSelection,
  session: ProjectSession,
): Promise<ClusterLocation> {
  const project = await Project.find(selection, session);
  const { preview } = selection;
  return await (preview === undefined
    ? locateApp(project, selection)
    : locatePreview(project, preview, selection));
}

/** The same for a preview of that cluster. */
export async function locatePreview(
  project: Project | undefined,
  name: string,
  selection: ClusterSelection,
): Promise<ClusterLocation & { readonly preview: PreviewId }> {
  if (!project && selection.cluster === undefined) {
    throw new CliError('USAGE', `--preview needs a Compose file with ${EXTENSION}`, {
      advice: "Run the command in the app's directory, or name the app with --cluster.",
    });
  }
  const app = await locateApp(project && (await placementProject(project, name)), selection);
  const preview = previewId(app.name, name);
  return { ...app, name: preview.cluster, isProtected: false, preview };
}

async function locateApp(
  project: Project | undefined,
  { cluster, file: files }: ClusterSelection,
): Promise<ClusterLocation> {
  if (!project) {
    if (files.length === 0)
      return { name: cluster ?? DEFAULT_CLUSTER, host: undefined, isFromFile: false, services: [] };
    throw new CliError('USAGE', `--file has no effect, because ${files.join(', ')} has no ${EXTENSION}`, {
      advice: 'Select a cluster that Compose manages with --cluster PROJECT.',
    });
  }
  const { name, host, protect, services } = await readIdentity(project);
  const parsed = v.safeParse(engineHost, host);
  project.reject(issueProblems(parsed.issues ?? [], [EXTENSION, 'host']));
  return {
    name: cluster ?? name,
    host: (parsed.success && parsed.output) || undefined,
    isFromFile: true,
    services,
    ...(cluster === undefined && { directory: project.directory }),
    isProtected:
      (cluster ?? name) === name && protect !== '' && v.safeParse(boolean, protect).output !== false,
  };
}

/** Another machine may lack the variables and env files that only the services need. */
async function readIdentity(project: Project): Promise<Identity> {
  await requireIdentityVariables(project);
  try {
    return identityOf((await project.read()).document);
  } catch (error) {
    const written = await project.read(['--no-interpolate']).catch(() => Promise.reject(error));
    const identity = identityOf(written.document);
    return await project.interpolate(identity, isClusterName(identity.name) ? identity.name : undefined);
  }
}

/** Without its env file, a default such as `${SERVER:-}` would select another cluster. */
async function requireIdentityVariables(project: Project): Promise<void> {
  if (!project.unreadable) return;
  const written = project.files.map(({ text }) => identityOf(parseWritten(text)));
  const last = (['name', 'host'] as const).map((key) => written.findLast((each) => each[key])?.[key]);
  const names = [...new Set(referencesIn(last.join(' ')))];
  if (names.length > 0 && Object.keys(await project.variables(names)).length < names.length)
    throw project.unreadable.withAdvice(`To find the app without that file, set ${names.join(', ')}.`);
}

function identityOf(document: unknown): Identity {
  const extension = extensionOf(document);
  const entries = Object.entries(mappingAt(extension));
  const valueAt = (wanted: string) => entries.find(([key]) => key.toLowerCase() === wanted)?.[1] ?? '';
  return {
    name: String(mappingAt(document)['name'] ?? ''),
    host: valueAt('host'),
    protect: valueAt('protect'),
    services: Object.keys(mappingAt(mappingAt(document)['services'])),
  };
}
