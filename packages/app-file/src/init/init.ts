import { existsSync } from 'node:fs';
import { basename, dirname, relative } from 'node:path';
import { CliError, DEFAULT_SERVICE, isClusterName, serverName, type Text } from '@rollcall/deploy';
import { namedEnvFile } from '../file/env-files.ts';
import { EXTENSION } from '../file/extension.ts';
import type { PortMapping } from '../file/port-mapping.ts';
import { readVariables } from '../file/variables.ts';
import { readablePath } from '../source/encrypted-file.ts';
import { isAppFile, type Selection } from '../source/find-files.ts';
import { chooseNodes, type MainService, type NodeChoice } from './choose-nodes.ts';
import { staysPublic } from './close-ports.ts';
import { complete } from './complete.ts';
import { Draft } from './draft.ts';
import { addEnvFiles, productionEnvFile } from './env-file.ts';
import { backupHint, explanations, leakWarnings, nodeWarnings } from './explain.ts';
import { ignoreComposeFiles } from './ignore-files.ts';
import { type Service, ServiceReader } from './services.ts';
import { findSources, writeSource } from './sources.ts';

export interface InitOptions extends MainService, Selection {
  readonly host: string | undefined;
  readonly https: boolean | undefined;
}

export interface InitResult {
  /** The main file's. */
  readonly path: string;
  readonly isNew: boolean;
  /** The files that were written, with one line for each change. */
  readonly edits: readonly {
    readonly path: string;
    readonly isNew?: boolean;
    readonly changes: readonly string[];
  }[];
  readonly warnings: readonly Text[];
  /** The reasons for its choices. */
  readonly notes: readonly Text[];
  /** Whether this run has meant to take a port off a server's public addresses. */
  isPrivate(service: string, port: PortMapping): boolean;
}

/**
 * Writes an app file for the Dockerfile in a directory, or completes an existing Compose file.
 *
 * @throws CliError `FILE_UNFIT`, `COMPOSE_FAILED` or `USAGE` before anything is written
 */
export async function initAppFile(directory: string, options: InitOptions): Promise<InitResult> {
  const { sources, envFiles } = await findSources(directory, options);
  const [{ path, isNew, text }] = sources;
  const { host } = options;
  const named = namedEnvFile(sources);
  // An app that has been deployed keeps its variables.
  const production =
    host !== undefined && !isAppFile(sources) ? productionEnvFile(dirname(path), envFiles) : undefined;
  const read = envFiles.length > 0 ? envFiles : [named ?? production ?? []].flat();
  const variables = await readVariables(
    dirname(path),
    await Promise.all(read.filter(existsSync).map(readablePath)),
  );
  const reader = new ServiceReader(variables, options.profile);
  const services = await reader.services(sources);
  requireServices(services, path);
  const top = new Draft(text);
  const hasServer = Boolean(host === undefined ? top.get([EXTENSION, 'host']) : serverName(host));
  // A later run without --host keeps the ports that the user has opened since.
  const isFirstRun = !services.some(({ isNode }) => isNode) && top.get([EXTENSION, 'bind']) === undefined;
  const isForServer = hasServer && (host !== undefined || isFirstRun);
  const given = { ...options, service: options.service ?? (isNew ? DEFAULT_SERVICE : undefined) };
  const choices = chooseNodes(services, given, hasServer);
  const { main, front, nodes } = choices;
  const unused = main ? [] : (['route', 'port', 'https'] as const).filter((key) => options[key]);
  const https = unused.includes('https') ? undefined : options.https;
  if (https) requireHostRoute(nodes, services);
  // Without a name, a checkout in another directory, such as in CI, would deploy a second cluster.
  const name =
    top.get(['name']) || isAppFile(sources)
      ? undefined
      : projectName(variables['COMPOSE_PROJECT_NAME'] || dirname(path));
  // A file outside the project may be shared with others.
  const needed = [...sources.map((each) => each.path), ...nodes.map(({ service }) => service.home)];
  const files = [...reader.sources.values()]
    .filter((each) => needed.includes(each.path) || !relative(dirname(path), each.path).startsWith('..'))
    .map((source) => ({ source, draft: source.path === path ? top : new Draft(source.text) }));
  const drafts = new Map(files.map(({ source, draft }) => [source.path, draft]));
  await addEnvFiles(top, dirname(path), production, isNew);
  complete(top, drafts, { ...choices, name, host, https, services, isForServer, variables });
  const edited = files.filter(({ source, draft }) => draft.text !== source.text);
  // The main file is last, so that a failure cannot leave it with a server while another file has open ports.
  for (const { source, draft } of edited.toReversed()) await writeSource(source, draft.text);
  const ignored = await ignoreComposeFiles(
    [...drafts.keys()],
    services.flatMap(({ dockerfile }) => dockerfile ?? []),
  );
  return {
    path,
    isNew,
    edits: [
      ...edited.map(({ source, draft }) => ({ path: source.path, changes: draft.changes })),
      ...ignored,
    ],
    notes: [
      ...explanations(choices, services),
      ...(hasServer && !top.get([EXTENSION, 'backup']) ? backupHint(services) : []),
    ],
    warnings: [
      ...unused.map(
        (key) => `--${key} was not applied, because no service gets a route. Choose one with --service.`,
      ),
      ...files.flatMap(({ draft }) => draft.warnings),
      ...nodes.flatMap((node) => nodeWarnings(node, node.service === main)),
      ...leakWarnings(services, directory),
    ],
    isPrivate: (name, port) =>
      isForServer && !services.some((each) => each.name === name && staysPublic(port, each, front, services)),
  };
}

function requireServices(services: readonly Service[], path: string): void {
  if (services.some(({ isEnabled }) => isEnabled)) return;
  const profiles = [...new Set(services.flatMap((each) => each.profiles ?? []))].join(', ');
  throw new CliError('FILE_UNFIT', `${path} does not define services${profiles && ' outside its profiles'}`, {
    advice: profiles
      ? `Choose one with --profile: ${profiles}.`
      : 'Add them under `services`, or choose the file that has them with --file.',
  });
}

/** The name that Compose derives (`NormalizeProjectName` in compose-go); undefined if no cluster can have it. */
function projectName(directory: string): string | undefined {
  const name = basename(directory)
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');
  return isClusterName(name) ? name : undefined;
}

function requireHostRoute(nodes: readonly NodeChoice[], services: readonly Service[]): void {
  const routes = services.map(
    (each) => nodes.find(({ service }) => service === each)?.route || each['x-rollcall']?.route,
  );
  if (
    routes
      .join()
      .split(',')
      .some((route) => /^\s*(?!tcp:)[^\s/]/.test(route))
  )
    return;
  throw new CliError('USAGE', '--https requires a route with a host name, for the certificate', {
    advice: 'Add one, as in --route shop.example.com.',
  });
}
