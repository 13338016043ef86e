import { posix } from 'node:path';
import { NO_PORT } from '@rollcall/deploy';
import { mappingAt } from '../../file/values.ts';
import type { NodeChoice } from '../choose-nodes.ts';
import { withoutComments } from '../configuration.ts';
import { routedHosts } from '../https.ts';
import { hasDatabaseServer, isProxy, isWorker } from '../service-kind.ts';
import type { Service } from '../services.ts';
import { AppCode, type Needs } from './app-code.ts';
import { FRAMEWORKS } from './table.ts';

const UPLOADS = ['uploads', 'public/uploads', 'static/uploads'];

export interface Recognized extends Omit<Needs, 'data'> {
  readonly name: string;
  readonly root: string;
  /** Absolute paths in the container. */
  readonly data: readonly string[];
}

/** The servers among an app's nodes that use a known framework. Of those that share their code, only the first counts. */
export function recognizeApps(
  all: readonly Service[],
  nodes: readonly NodeChoice[],
): Map<Service, Recognized> {
  const servers = [
    ...nodes.flatMap(({ service, port }) => (port === NO_PORT ? [] : service)),
    ...all.filter((each) => each.isNode && each.isEnabled && !isWorker(each)),
  ];
  const apps = new Map<Service, Recognized>();
  for (const service of servers) {
    if ([...apps.keys()].some(({ dockerfile }) => dockerfile?.context === service.dockerfile?.context))
      continue;
    const host = routedHosts([service, ...all.filter(isProxy)], nodes).find((each) => /^[\w.-]+$/.test(each));
    const found = recognize(service, host, all);
    if (found) apps.set(service, found);
  }
  return apps;
}

/** @returns undefined unless the service builds the code of a known framework, and runs it in a known directory */
function recognize(
  service: Service,
  host: string | undefined,
  all: readonly Service[],
): Recognized | undefined {
  const { dockerfile, baseImage, commandLine, variables: env } = service;
  if (!dockerfile || isProxy(service)) return undefined;
  const code = new AppCode(dockerfile.context);
  const framework = FRAMEWORKS.find((each) => each.isUsedBy(code));
  const directory = String(service['working_dir'] ?? dockerfile.directory);
  const root = /(^|\/)php:.*(fpm|apache)/.test(baseImage)
    ? posix.resolve('/var/www/html', directory)
    : directory.replace(/(?<=.)\/$/, '');
  if (!framework || !posix.isAbsolute(root)) return undefined;
  const entrypoint = [service['entrypoint'] ?? dockerfile.entrypoint].flat().join(' ').trim();
  const script =
    entrypoint &&
    code.read(posix.relative(root, posix.resolve(root, entrypoint)), posix.basename(entrypoint));
  const others = all.filter((each) => each !== service && each.isEnabled);
  const needs = framework.needs({
    code,
    dockerfile: withoutComments(dockerfile.text),
    env,
    root,
    host,
    command: [
      entrypoint,
      script,
      code.read(/[\w/-]+\.sh\b/.exec(commandLine || dockerfile.command)?.[0] ?? ''),
      commandLine || dockerfile.command,
      mappingAt(service['x-rollcall'])['before-deploy'],
    ].join(' '),
    hasDatabase: hasDatabaseServer(service, all),
    hasProxy: others.some(isProxy),
  });
  const ignored = code
    .read('.gitignore')
    .split('\n')
    .map((line) => line.replace(/^\/|[/*]{1,3}$/g, ''));
  const data = [...(needs.data ?? []), ...UPLOADS.filter((path) => ignored.includes(path))];
  // An entrypoint that ignores its arguments would start the server instead.
  const runsCommands = !entrypoint || /\$\{?@/.test(script) || entrypoint.endsWith('--');
  const isMigrated = others.some((each) => /migrat|db:prepare/.test(`${each.name} ${each.commandLine}`));
  return {
    ...needs,
    name: framework.name,
    root,
    check:
      !/fpm/.test(`${baseImage} ${commandLine}`) &&
      !/uwsgi/.test(commandLine || dockerfile.command) &&
      needs.check,
    migration: runsCommands && !isMigrated && needs.migration,
    data: [...new Set(data.flatMap((path) => (path ? posix.resolve(root, path) : [])))].filter(
      (path) => path !== root,
    ),
  };
}
