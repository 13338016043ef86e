import { basename, dirname, join, relative } from 'node:path';
import { CliError, isClusterName, msg, NO_PORT, serverName, suggest, type Text } from '@rollcall/deploy';
import { extensionOf } from '../file/extension.ts';
import { mappingAt } from '../file/values.ts';
import { isAppFile } from '../find-files.ts';
import { type BuildFacts, readBuild } from './build-context.ts';
import {
  chooseNodes,
  type MainService,
  mayBeNode,
  type NodeChoice,
  restrictedAddress,
  type Service,
  tcpRoute,
} from './choose-nodes.ts';
import { closedRouteWarning } from './close-ports.ts';
import { complete, completeOverride } from './complete.ts';
import { type ComposeContent, parseComposeContent } from './compose-services.ts';
import { readPort } from './port-mapping.ts';
import { findSources, parseSource, type Source, writeSource } from './sources.ts';
import { readVariables, type Variables } from './variables.ts';

export interface InitOptions extends MainService {
  readonly files: readonly string[];
  readonly host: string | undefined;
  readonly https: boolean | undefined;
}

export interface InitResult {
  /** The main file's. */
  readonly path: string;
  readonly isNew: boolean;
  /** The files that were written, with one line for each change. */
  readonly edits: readonly { readonly path: string; readonly changes: readonly string[] }[];
  readonly warnings: readonly Text[];
  /** Whether this run prepared the app for a server. */
  readonly isForServer: boolean;
}

/**
 * Writes an app file for the Dockerfile in a directory, or completes an existing Compose file.
 *
 * @throws CliError `FILE_UNFIT`, `COMPOSE_FAILED` or `USAGE` before anything is written
 */
export async function initAppFile(directory: string, options: InitOptions): Promise<InitResult> {
  const [source, ...overrides] = await findSources(directory, options.files);
  const { path, text, isNew } = source;
  const { host, https } = options;
  const content = parseContent(source);
  const merged = overrides.flatMap((each) => parseComposeContent(parseSource(each)) ?? []);
  const variables = await readVariables(dirname(path));
  const services = await readServices(content, merged, variables, dirname(path));
  const hasServer = Boolean(host === undefined ? mappingAt(extensionOf(content))['host'] : serverName(host));
  // A later run without --host keeps the ports that the user has opened since.
  const isForServer = hasServer && (host !== undefined || services.every((each) => !each['x-rollcall']));
  const nodes = chooseNodes(services, options, hasServer);
  if (options.https) requireHostRoute(nodes[0], services);
  // Without a name, a checkout in another directory, such as in CI, would deploy a second cluster.
  const name = 'name' in content || isAppFile([source]) ? undefined : projectName(dirname(path));
  const plain = plainServices([content, ...merged], nodes);
  const additions = {
    name,
    host,
    https,
    nodes,
    services: Object.keys(content.services),
    plain,
    isForServer,
    variables,
  };
  const completion = complete(text, additions);
  const edits = [
    { file: source, ...completion },
    ...overrides.map((file) => ({ file, ...completeOverride(file.text, additions) })),
  ].filter((edit) => edit.text !== edit.file.text);
  // The main file is last, so that a failure cannot leave it with a server while another file has open ports.
  for (const edit of edits.toReversed()) await writeSource(edit.file, edit.text);
  const warnings = [
    ...completion.warnings,
    ...portWarnings(nodes, services),
    ...checkWarnings(nodes[0], services),
    ...exposureWarnings(nodes, services),
    ...leakWarnings(services, directory),
  ];
  return {
    path,
    isNew,
    edits: edits.map(({ file, changes }) => ({ path: file.path, changes })),
    warnings,
    isForServer,
  };
}

function parseContent(source: Source): ComposeContent {
  const content = parseComposeContent(parseSource(source));
  if (content) return content;
  throw new CliError('FILE_UNFIT', `${source.path} does not define services`, {
    advice: 'Add them under `services`, or choose the file that has them with --file.',
  });
}

/** Many projects publish ports only in an override file, so those count too. */
async function readServices(
  main: ComposeContent,
  overrides: readonly ComposeContent[],
  variables: Variables,
  directory: string,
): Promise<(Service & { dockerfile: BuildFacts | undefined })[]> {
  const enabled = variables['COMPOSE_PROFILES']?.split(',').map((each) => each.trim()) ?? [];
  const reading = Object.entries(main.services).map(async ([name, service]) => {
    const read = (key: 'ports' | 'expose') =>
      [main, ...overrides]
        .flatMap(({ services }) => services[name]?.[key] ?? [])
        .map((entry) => readPort(entry, variables));
    const dockerfile = service.build && (await readBuild(service.build, directory));
    const isEnabled = !service.profiles?.length || service.profiles.some((each) => enabled.includes(each));
    return { ...service, name, isEnabled, mappings: read('ports'), exposed: read('expose'), dockerfile };
  });
  return await Promise.all(reading);
}

function plainServices(files: readonly ComposeContent[], nodes: readonly NodeChoice[]): string[] {
  const isNode = (name: string) =>
    nodes.some((each) => each.name === name) || files.some(({ services }) => services[name]?.['x-rollcall']);
  return [...new Set(files.flatMap(({ services }) => Object.keys(services)))].filter((name) => !isNode(name));
}

/** The name that Compose derives (`NormalizeProjectName` in compose-go); undefined if no cluster can have it. */
function projectName(directory: string): string | undefined {
  const name = basename(directory)
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');
  return isClusterName(name) ? name : undefined;
}

function requireHostRoute(main: NodeChoice, services: readonly Service[]): void {
  const routes = services.map((each) => (each.name === main.name && main.route) || each['x-rollcall']?.route);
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

function portWarnings(nodes: readonly NodeChoice[], services: readonly Service[]): Text[] {
  const isFirstRun = services.every((each) => !each['x-rollcall']);
  return services.flatMap((service) => {
    const { name, mappings, build } = service;
    const node = nodes.find((each) => each.name === name);
    const unknown = `The port of ${name} is unknown`;
    const advice = suggest(`init --service ${name} --port PORT`);
    if (!node) {
      const isSkipped = isFirstRun && build && mayBeNode(service, services);
      return isSkipped
        ? [msg`${unknown}, so it stays a plain container. For zero downtime, run ${advice}.`]
        : [];
    }
    if (service['x-rollcall']) return [];
    if (node.port === undefined) return [msg`${unknown}. Unless its base image exposes one, run ${advice}.`];
    const lost = new Set(
      mappings.map(({ written }) => written.target).filter((target) => target !== node.port),
    );
    return lost.size > 0
      ? [`${name} no longer publishes ${[...lost].join(', ')}: a service has one port.`]
      : [];
  });
}

/** Servers such as gunicorn open their port before they load the app, so a broken release passes the default check. */
function checkWarnings({ name, port }: NodeChoice, services: readonly Service[]): string[] {
  const service = services.find((each) => each.name === name);
  if (port === NO_PORT || service?.['x-rollcall'] || service?.['healthcheck']) return [];
  return [
    `Unless its image has a health check, ${name} receives requests as soon as its port is open. ` +
      'Set x-rollcall.check to a path such as /health.',
  ];
}

/** It also applies without --host, because a later run that adds one no longer sees the `ports`. */
function exposureWarnings(nodes: readonly NodeChoice[], services: readonly Service[]): string[] {
  return services.flatMap((service) => {
    const address = restrictedAddress(service);
    const node = nodes.find(({ name }) => name === service.name);
    const [route, lost] = [node?.route, tcpRoute(service)];
    if (node && lost && !route && !service['x-rollcall']) return [closedRouteWarning(service.name, lost)];
    return address && route
      ? [`${service.name} was published only on ${address}. On a server, its route ${route} is public.`]
      : [];
  });
}

function leakWarnings(
  services: readonly { readonly dockerfile: BuildFacts | undefined }[],
  directory: string,
): string[] {
  const files = new Set(services.flatMap(({ dockerfile }) => dockerfile?.leakedEnvFile ?? []));
  return [...files].map((file) => {
    const [envFile, ignoreFile] = [file, join(file, '../.dockerignore')].map((each) =>
      relative(directory, each),
    );
    return `The build copies ${envFile} into the image, with any secrets in it. Add the line .env to ${ignoreFile}.`;
  });
}
