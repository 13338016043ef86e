/** Has Compose read a project without production's variables, env files and secrets. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { CliError, type PreviewId } from '@rollcall/deploy';
import { readDocument } from '../app/read-app.ts';
import { compileApp } from '../file/compile.ts';
import { serviceLayers } from '../file/layers.ts';
import type { Project } from '../file/project.ts';
import { type Mapping, mappingAt } from '../file/values.ts';
import { parseWritten } from '../file/yaml.ts';
import { type ComposeFile, readComposeFile } from '../source/find-files.ts';
import { ownVariables, PREVIEW_ENV_FILE, placementProject, readEnvFile, unset } from './env-file.ts';
import { previewUrl } from './routes.ts';
import { hiddenVariables, placeholders, placementVariables, serviceVariables } from './variables.ts';

export interface Preview extends PreviewId {
  readonly project: Project;
  /** Empty for an app without HTTP routes. */
  readonly url: string;
  /** The variables with production's values that services use, too. */
  readonly inherited: readonly string[];
  /** Maps production's env files and secrets to the preview's, by absolute path. */
  readonly substitutes: ReadonlyMap<string, string>;
}

/**
 * Compose merges one more file into a preview's project, which exists while `use` runs.
 *
 * @throws CliError `APP_FILE_INVALID`, `COMPOSE_FAILED`
 */
export async function withPreview<T>(
  production: Project,
  id: PreviewId,
  use: (preview: Preview) => Promise<T>,
): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-preview-'));
  try {
    return await use(await openPreview(production, id, join(directory, 'override.yaml')));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function openPreview(production: Project, id: PreviewId, override: string): Promise<Preview> {
  const [placement, envFile] = await Promise.all([
    placementProject(production, id.name),
    readEnvFile(production),
  ]);
  const { documents, envFiles } = await readWritten(placement);
  const services = [...new Set(envFiles.map(({ service }) => service))];
  production.reject([
    ...documents
      .filter((document) => document['include'])
      .map(() => ({
        path: ['include'],
        reason:
          'is not supported in a preview, because an included project reads its own .env: use --file or extends',
      })),
    ...(envFile ? [] : services).map((service) => ({
      path: ['services', service, 'env_file'],
      reason: `is for production. Create ${PREVIEW_ENV_FILE}, which replaces it in a preview`,
    })),
  ]);
  const placing = await placement.variables(placementVariables(documents));
  const variables = {
    ...unset(hiddenVariables(documents, envFile?.text ?? '')),
    ...placeholders(documents, envFile?.text ?? ''),
    ...placing,
  };
  const inherited = serviceVariables(documents, envFile?.text ?? '').filter(
    (name) => name in placing && !(name in ownVariables(id.name)),
  );
  const open = (url?: string) =>
    production.variant({
      envFiles: envFile ? [envFile.path] : [],
      variables: { ...variables, ...ownVariables(id.name, url) },
      override,
    });

  const ownEnvFile = join(production.directory, PREVIEW_ENV_FILE);
  const entries = services.map(
    (each) => `${literal(each)}: { env_file: !override [${literal(ownEnvFile)}] }`,
  );
  const text = `services: { ${entries.join(', ')} }\n`;
  await writeFile(override, text);
  // Only Compose can resolve the routes and the paths of the secrets.
  const { document } = await readDocument(await open(), id.cluster).catch(explainMissingVariable);
  const replaced = [
    join(production.directory, '.env'),
    ...production.envFiles,
    ...(await pathsIn(production, envFiles)),
  ];
  const secrets = documents.flatMap((each) => filesIn(each, 'secrets'));
  const substitutes = new Map([
    ...[...(await pathsIn(production, secrets)), ...filesIn(document, 'secrets').map(({ file }) => file)].map(
      (file) => [file, `${file}.preview`] as const,
    ),
    ...replaced.map((file) => [file, ownEnvFile] as const),
  ]);
  await writeFile(override, text + fileOverrides(document, substitutes));
  const url = previewUrl(compileApp(document).partial, id);
  return { ...id, project: await open(url), url, substitutes, inherited };
}

function lacksVariable(error: unknown): error is CliError {
  return error instanceof CliError && error.advice.some((line) => line.includes('required variable'));
}

function explainMissingVariable(error: unknown): never {
  if (!lacksVariable(error)) throw error;
  throw error.withAdvice(
    `A preview reads its variables from ${PREVIEW_ENV_FILE}. To pass one on from the shell, add NAME=$NAME there.`,
  );
}

/** The files as they are written, including those that services extend, and each `env_file` in them. */
async function readWritten(project: Project) {
  const documents: Mapping[] = [];
  const parse = ({ path, text }: ComposeFile) => {
    const content = mappingAt(parseWritten(text));
    documents.push(content);
    return { path, content };
  };
  const read = async (path: string) => parse(await readComposeFile(path));
  const fill = async (text: string) =>
    text.includes('$') ? (await project.interpolate({ text })).text : text;
  const envFiles: { service: string; file: string; directory: string }[] = [];
  for (const file of project.files.map(parse)) {
    for (const service of Object.keys(mappingAt(file.content['services']))) {
      for (const { path, definition } of await serviceLayers(service, file, read, fill)) {
        const directory = path === file.path ? project.directory : dirname(path);
        const paths = [definition['env_file'] ?? []]
          .flat()
          .map((each) => String(mappingAt(each)['path'] ?? each));
        envFiles.push(...paths.map((each) => ({ service, file: each, directory })));
      }
    }
  }
  return { documents, envFiles };
}

/** Resolves written paths. It omits one that requires a variable which this machine lacks. */
async function pathsIn(
  project: Project,
  written: readonly { file: string; directory?: string }[],
): Promise<string[]> {
  const paths = written.map(async ({ file, directory = project.directory }) => {
    try {
      return [resolve(directory, file.includes('$') ? (await project.interpolate({ file })).file : file)];
    } catch (error) {
      if (lacksVariable(error)) return [];
      throw error;
    }
  });
  return (await Promise.all(paths)).flat();
}

function filesIn(document: unknown, section: string): { key: string; file: string }[] {
  return Object.entries(mappingAt(mappingAt(document)[section])).flatMap(([key, definition]) => {
    const { file } = mappingAt(definition);
    return typeof file === 'string' ? [{ key, file }] : [];
  });
}

function fileOverrides(document: unknown, substitutes: Preview['substitutes']): string {
  const sections = ['secrets', 'configs'].map((section) => {
    const entries = filesIn(document, section).map(({ key, file }) => [
      key,
      { file: substitutes.get(file) ?? file },
    ]);
    return `${section}: ${literal(Object.fromEntries(entries))}\n`;
  });
  return sections.join('');
}

/** YAML that Compose does not interpolate. */
function literal(value: unknown): string {
  return JSON.stringify(value).replaceAll('$', '$$$$');
}
