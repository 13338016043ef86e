import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { CliError } from '../../model/errors.ts';
import { isClusterName } from '../../model/names.ts';
import { DEFAULT_SERVICE, NO_PORT } from '../../model/service-variables.ts';
import { findComposeFiles, isAppFile } from '../app/find-files.ts';
import { type BuildFacts, readBuild } from './build-context.ts';
import {
  chooseNodes,
  type MainService,
  mayBeNode,
  type NodeChoice,
  restrictedAddress,
  type Service,
} from './choose-nodes.ts';
import { type Completion, complete } from './complete.ts';
import { type ComposeContent, parseComposeContent } from './compose-services.ts';
import { readData } from './yaml-text.ts';

export interface InitOptions extends MainService {
  readonly files: readonly string[];
  readonly host: string | undefined;
  readonly https: boolean | undefined;
}

export interface InitResult extends Omit<Completion, 'text'> {
  readonly path: string;
  readonly isNew: boolean;
}

interface Source {
  readonly path: string;
  /** With its original line endings, and without a byte order mark. */
  readonly text: string;
  readonly isNew: boolean;
  /** Restores the file's encoding. */
  encode(text: string): Buffer;
}

/**
 * Writes an app file for the Dockerfile in a directory, or completes an existing Compose file.
 *
 * @throws CliError `FILE_UNFIT`, `COMPOSE_FAILED` or `USAGE` before anything is written
 */
export async function initAppFile(directory: string, options: InitOptions): Promise<InitResult> {
  const source = await findSource(directory, options.files);
  const { path, text, isNew } = source;
  const content = parseContent(source);
  const services = await Promise.all(
    Object.entries(content.services).map(async ([name, service]) => {
      return {
        ...service,
        name,
        dockerfile: service.build && (await readBuild(service.build, dirname(path))),
      };
    }),
  );
  const nodes = chooseNodes(services, options);
  if (options.https) requireHostRoute(nodes[0], services);
  // Without a name, a checkout in another directory, such as in CI, would deploy a second cluster.
  const name = 'name' in content || isAppFile([source]) ? undefined : projectName(dirname(path));
  const { host, https } = options;
  const completion = complete(text, {
    name,
    host,
    https,
    nodes,
    services: services.map((each) => each.name),
  });
  if (completion.text !== text) await write(source, completion.text);
  const warnings = [
    ...completion.warnings,
    ...portWarnings(nodes, services),
    ...checkWarnings(nodes[0], services),
    ...exposureWarnings(nodes, services),
    ...leakWarnings(services, directory),
  ];
  return { path, isNew, changes: completion.changes, warnings };
}

async function findSource(directory: string, given: readonly string[]): Promise<Source> {
  const [found] = (await findComposeFiles(given, directory)).files;
  const hasDockerfile = existsSync(join(directory, 'Dockerfile'));
  // A Compose file in a parent directory may belong to another project.
  const isElsewhere = found && given.length === 0 && relative(directory, found.path).startsWith('..');
  if (found && !(isElsewhere && hasDockerfile)) return await readSource(found.path);
  if (!hasDockerfile) {
    throw new CliError('FILE_UNFIT', `${directory} has neither a Dockerfile nor a Compose file`, {
      advice: 'Write a Dockerfile for your app first, for example with `docker init`.',
    });
  }
  const envFile = existsSync(join(directory, '.env')) ? '    env_file: .env\n' : '';
  const text = `services:\n  ${DEFAULT_SERVICE}:\n    build: .\n${envFile}`;
  return { path: join(directory, 'compose.yaml'), text, isNew: true, encode: (text) => Buffer.from(text) };
}

/** Compose reads UTF-8, and UTF-16 with a byte order mark. */
async function readSource(path: string): Promise<Source> {
  const bytes = await readFile(path);
  const isBigEndian = bytes[0] === 0xfe;
  const encoding = isBigEndian || bytes[0] === 0xff ? 'utf16le' : 'utf8';
  const inByteOrder = (each: Buffer) => (isBigEndian ? each.swap16() : each);
  const [, mark = '', text = ''] = /^(\uFEFF?)(.*)$/s.exec(inByteOrder(bytes).toString(encoding)) ?? [];
  return { path, text, isNew: false, encode: (text) => inByteOrder(Buffer.from(mark + text, encoding)) };
}

function parseContent({ path, text }: Source): ComposeContent {
  let content: ComposeContent | undefined;
  try {
    content = parseComposeContent(readData(text));
  } catch (cause) {
    // The other lines of the message quote the file, which may contain secrets.
    const [reason = ''] = (cause as Error).message.split('\n');
    throw new CliError('FILE_UNFIT', `${path} is not valid YAML: ${reason.replace(/:$/, '')}`, { cause });
  }
  if (content) return content;
  throw new CliError('FILE_UNFIT', `${path} does not define services`, {
    advice: 'Add them under `services`, or choose the file that has them with --file.',
  });
}

async function write({ path, encode }: Source, text: string): Promise<void> {
  // Writing in place keeps the file's owner, mode and links.
  await writeFile(path, encode(text)).catch((cause: NodeJS.ErrnoException) => {
    throw new CliError('FILE_UNFIT', `${path} cannot be written (${cause.code})`, { cause });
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

function portWarnings(nodes: readonly NodeChoice[], services: readonly Service[]): string[] {
  const isFirstRun = services.every((each) => !each['x-rollcall']);
  return services.flatMap((service) => {
    const { name, ports = [], build } = service;
    const node = nodes.find((each) => each.name === name);
    const unknown = `The port of ${name} is unknown`;
    const advice = `\`rollcall init --service ${name} --port PORT\``;
    if (!node) {
      const isSkipped = isFirstRun && build && mayBeNode(service, services);
      return isSkipped
        ? [`${unknown}, so it stays a plain container. For zero downtime, run ${advice}.`]
        : [];
    }
    if (service['x-rollcall']) return [];
    if (node.port === undefined) return [`${unknown}. Unless its base image exposes one, run ${advice}.`];
    const lost = new Set(ports.map(({ target }) => target).filter((target) => target !== node.port));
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
    const route = nodes.find(({ name }) => name === service.name)?.route;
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
