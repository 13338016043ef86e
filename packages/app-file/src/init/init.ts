import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { CliError, DEFAULT_SERVICE, serverName, type Text } from '@rollcall/deploy';
import { namedEnvFile } from '../file/env-files.ts';
import { EXTENSION } from '../file/extension.ts';
import type { PortMapping } from '../file/port-mapping.ts';
import { readVariables } from '../file/variables.ts';
import { readablePath } from '../source/encrypted-file.ts';
import { isAppFile, type Selection } from '../source/find-files.ts';
import { appName, projectName } from './app-name.ts';
import { chooseNodes, type MainService } from './choose-nodes.ts';
import { staysPublic } from './close-ports.ts';
import { complete } from './complete.ts';
import { developmentWarnings } from './development.ts';
import { type Downtime, downtimes } from './downtime.ts';
import { Draft } from './draft.ts';
import { addEnvFiles, productionEnvFile } from './env-file.ts';
import { backupHint, explanations, leakWarnings, nodeWarnings, storageNote } from './explain.ts';
import { frameworkTasks } from './frameworks/apply.ts';
import { recognizeApps } from './frameworks/recognize.ts';
import { chooseHttps, type Offer, requireHostRoute, routedHosts } from './https.ts';
import { ignoreComposeFiles } from './ignore-files.ts';
import { isApp } from './service-kind.ts';
import { type Service, ServiceReader } from './services.ts';
import { findSources, writeSource } from './sources.ts';
import { setValue } from './yaml-text.ts';

export interface InitOptions extends MainService, Selection {
  readonly host: string | undefined;
  readonly https: boolean | undefined;
  readonly offer?: Offer;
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
  /** What the user has to do before the app works in production. */
  readonly tasks?: readonly Text[];
  /** Whether this run has meant to take a port off a server's public addresses. */
  isPrivate(service: string, port: PortMapping): boolean;
}

/**
 * Writes an app file for the Dockerfile in a directory, or completes an existing Compose file.
 *
 * @throws CliError `FILE_UNFIT`, `COMPOSE_FAILED` or `USAGE` before anything is written
 */
export async function initAppFile(directory: string, options: InitOptions): Promise<InitResult> {
  const { host } = options;
  const { sources, production, variables, reader, services } = await readProject(directory, options);
  const [{ path, isNew, text }] = sources;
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
  const hosts = routedHosts(services, nodes);
  const apps = recognizeApps(services, nodes);
  // A run that only reviews the file leaves HTTPS as it is.
  const isOpen =
    (isForServer || (hasServer && options.route)) &&
    main &&
    !front &&
    (options.https ?? top.get([EXTENSION, 'https'])) === undefined;
  const { https, warning } = isOpen
    ? await chooseHttps(hosts, [...apps.values()].find(({ needsHttps }) => needsHttps)?.name, options.offer)
    : { https: unused.includes('https') ? undefined : options.https };
  if (https) requireHostRoute(hosts);
  // Without a name, a checkout in another directory, such as in CI, would deploy a second cluster.
  const isNamed = top.get(['name']) || isAppFile(sources);
  const chosen = variables['COMPOSE_PROJECT_NAME'];
  const composeName = projectName(chosen || dirname(path));
  const name = isNamed ? undefined : (!chosen && appName(dirname(path))) || composeName;
  // A file outside the project may be shared with others.
  const needed = [...sources.map((each) => each.path), ...nodes.map(({ service }) => service.home)];
  const files = [...reader.sources.values()]
    .filter((each) => needed.includes(each.path) || !relative(dirname(path), each.path).startsWith('..'))
    .map((source) => ({ source, draft: source.path === path ? top : new Draft(source.text) }));
  const drafts = new Map(files.map(({ source, draft }) => [source.path, draft]));
  await addEnvFiles(top, dirname(path), production, isNew);
  complete(top, drafts, { ...choices, name, host, https, services, isForServer, variables, apps, isNew });
  const edited = files.filter(({ source, draft }) => draft.text !== source.text);
  // The main file is last, so that a failure cannot leave it with a server while another file has open ports.
  for (const { source, draft } of edited.toReversed()) await writeSource(source, draft.text);
  const ignored = await ignoreComposeFiles(
    [...drafts.keys()],
    services.flatMap(({ dockerfile }) => dockerfile ?? []),
  );
  const isShared =
    hasServer && !production && !namedEnvFile(sources) && existsSync(join(dirname(path), '.env'));
  return {
    path,
    isNew,
    edits: [
      ...edited.map(({ source, draft }) => ({ path: source.path, changes: draft.changes })),
      ...ignored,
    ],
    tasks: [...apps].flatMap(([service, framework]) =>
      frameworkTasks(service, framework, { isNew, isShared }),
    ),
    notes: [
      ...explanations(choices, services),
      ...(main && !apps.get(main)?.data.length ? storageNote(main) : []),
      ...(hasServer && !top.get([EXTENSION, 'backup']) ? backupHint(services) : []),
    ],
    warnings: [
      ...unused.map(
        (key) => `--${key} was not applied, because no service gets a route. Choose one with --service.`,
      ),
      ...files.flatMap(({ draft }) => draft.warnings),
      ...nodes.flatMap((node) =>
        nodeWarnings(
          node,
          node.service === main && top.get(['services', main.name, EXTENSION, 'check']) === undefined,
        ),
      ),
      ...(warning ? [warning] : []),
      ...(name && name !== composeName && !isNew
        ? [
            `Compose has called this app ${composeName}. To keep using volumes that it has created, change \`name\` to that.`,
          ]
        : []),
      ...(hasServer ? developmentWarnings(services.filter((each) => isApp(each, services))) : []),
      ...leakWarnings(services, directory),
    ],
    isPrivate: (name, port) =>
      isForServer && !services.some((each) => each.name === name && staysPublic(port, each, front, services)),
  };
}

/** Reads the files that `init` has completed. */
export async function readDowntimes(directory: string, options: InitOptions): Promise<Downtime[]> {
  const { sources, services } = await readProject(directory, options);
  return downtimes(services, new Draft(sources[0].text).get([EXTENSION, 'mounts']));
}

async function readProject(directory: string, options: InitOptions) {
  const { sources, envFiles } = await findSources(directory, options);
  const home = dirname(sources[0].path);
  // An app that has been deployed keeps its variables.
  const production =
    options.host !== undefined && !isAppFile(sources) ? productionEnvFile(home, envFiles) : undefined;
  const own = namedEnvFile(sources) ?? production;
  const read = await Promise.all(
    (envFiles.length > 0 ? envFiles : [own ?? []].flat()).filter(existsSync).map(readablePath),
  );
  const variables = await readVariables(home, read);
  const substitutes = new Map(own ? read.map((path) => [join(home, '.env'), path]) : []);
  const reader = new ServiceReader(variables, options.profile, substitutes);
  // A new file gets that key later, together with the line that reports it.
  const [first, ...others] = sources;
  const text = first.isNew
    ? setValue(first.text, ['services', DEFAULT_SERVICE, 'env_file'], '.env')
    : first.text;
  return {
    sources,
    production,
    variables,
    reader,
    services: await reader.services([{ ...first, text }, ...others]),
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
