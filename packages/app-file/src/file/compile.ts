/** Compiles a Compose project into an app, and collects every problem in it. */

import { isDeepStrictEqual } from 'node:util';
import { CLUSTER_NAME_SYNTAX, isClusterName, withTag } from '@rollcall/deploy';
import { multiHostRules } from '@rollcall/drivers';
import type { App, AppService, ImageSource } from './app.ts';
import { backupProblems } from './backup-problems.ts';
import { withCalledPorts } from './called-ports.ts';
import { compileService, hasStaticAddress } from './compile-service.ts';
import {
  type ClusterExtension,
  clusterExtension,
  EXTENSION,
  extensionOf,
  misspelledExtensions,
} from './extension.ts';
import { type ProjectKeys, projectKeys } from './keys.ts';
import { type Problem, parseValidKeys } from './problems.ts';
import { mappingAt } from './values.ts';

/** The app is undefined if there are problems. */
export interface Compiled {
  readonly app: App | undefined;
  /** The app without the keys that have problems. It is only good for finding more of them. */
  readonly partial: App;
  readonly problems: readonly Problem[];
}

/** @param document the output of `docker compose config` */
export function compileApp(document: unknown): Compiled {
  const top = parseValidKeys(projectKeys, document, []);
  const own = parseValidKeys(clusterExtension, extensionOf(document) ?? null, [EXTENSION]);
  const [project = { services: servicesOf(document) }, cluster = {}] = [top.output, own.output];
  const { name = '', services: definitions = {}, volumes = {} } = project;
  const jobs = new Set(Object.values(definitions).flatMap(awaitedJobs));
  const compiled = Object.keys(definitions).map((service) =>
    compileService(service, project, jobs.has(service)),
  );
  const services = withCalledPorts(compiled.flatMap(({ service }) => service ?? []));
  const problems = [
    ...top.problems,
    ...own.problems,
    ...misspelledExtensions(document, []),
    ...projectProblems(project),
    ...emptyApp(document),
    ...balancerProblems(cluster),
    ...unsupportedKeys(cluster),
    ...backupProblems(cluster, Object.keys(definitions)),
    ...compiled.flatMap((each) => each.problems),
    ...unsupportedNames(cluster, Object.keys(definitions)),
    ...(multiHostRules(cluster) ? staticNodeAddresses(services) : []),
    ...routeConflicts(services),
    ...buildConflicts(services),
  ];
  const appVolumes = Object.entries(volumes).map(([key, volume]) => ({
    name: volume.name ?? key,
    isExternal: volume.external === true,
    driver: volume.driver,
    driverOptions: volume.driver_opts,
    labels: volume.labels,
  }));
  const partial = { name, cluster, services, volumes: appVolumes };
  return { app: problems.length > 0 ? undefined : partial, partial, problems };
}

function servicesOf(document: unknown): Record<string, unknown> {
  return mappingAt(mappingAt(document)['services']);
}

/** A forgotten profile must not deploy what is left of the app. */
function emptyApp(document: unknown): Problem[] {
  const services = Object.values(servicesOf(document));
  if (services.length > 0 && [document, ...services].some((each) => extensionOf(each) !== undefined))
    return [];
  const reason = `has no service with ${EXTENSION}: add it to your app's service, or enable that with --profile`;
  return [{ path: ['services'], reason }];
}

function awaitedJobs(definition: unknown): string[] {
  const dependencies = mappingAt(mappingAt(definition)['depends_on']);
  return Object.entries(dependencies)
    .filter(([, each]) => mappingAt(each)['condition'] === 'service_completed_successfully')
    .map(([service]) => service);
}

function projectProblems({ name = '' }: ProjectKeys): Problem[] {
  const problems: Problem[] = [];
  if (!isClusterName(name)) problems.push({ path: ['name'], reason: `must be ${CLUSTER_NAME_SYNTAX}` });
  return problems;
}

function balancerProblems({
  'balancer-env': env = {},
  https,
  'https-port': httpsPort,
}: ClusterExtension): Problem[] {
  const keys = { ROLLCALL_HTTPS: 'https', ROLLCALL_HTTPS_PORT: 'https-port' };
  const problems = Object.entries(keys)
    .filter(([name]) => Object.hasOwn(env, name))
    .map(([name, key]) => ({
      path: [EXTENSION, 'balancer-env', name],
      reason: `is not allowed: use ${key}`,
    }));
  const needsHttps = httpsPort !== undefined && https === undefined;
  return needsHttps
    ? [...problems, { path: [EXTENSION, 'https-port'], reason: 'requires https: true' }]
    : problems;
}

function unsupportedKeys(keys: ClusterExtension): Problem[] {
  const reasons = multiHostRules(keys)?.keyProblems(keys) ?? {};
  return Object.entries(reasons).map(([key, reason]) => ({ path: [EXTENSION, key], reason }));
}

function unsupportedNames(keys: ClusterExtension, names: readonly string[]): Problem[] {
  return names.flatMap((name, index) => {
    const problem = multiHostRules(keys)?.nameProblem(name, names.slice(0, index));
    return problem ? [{ path: ['services', name], reason: `${problem}: rename the service` }] : [];
  });
}

function staticNodeAddresses(services: readonly AppService[]): Problem[] {
  const reason = `cannot have a static address on several hosts: remove it, or remove ${EXTENSION} from the service`;
  return services
    .filter((each) => each.role === 'backend' && hasStaticAddress(each))
    .map(({ service }) => ({ path: ['services', service, 'networks'], reason }));
}

function routeConflicts(services: readonly AppService[]): Problem[] {
  const holders = new Map<string, string>();
  return services.flatMap(({ service, spec }) =>
    (spec.routes ?? []).flatMap((route) => {
      const holder = holders.get(route) ?? service;
      holders.set(route, holder);
      const reason = `has ${route}, which is also a route of ${holder}`;
      return holder === service ? [] : [{ path: ['services', service, EXTENSION, 'route'], reason }];
    }),
  );
}

/** The second build would take the name from the first. */
function buildConflicts(services: readonly AppService[]): Problem[] {
  const builders = new Map<string, ImageSource>();
  return services.flatMap(({ source }) => {
    const { service, image, build, platform } = source;
    if (image === undefined || build === undefined) return [];
    const first = builders.get(withTag(image)) ?? source;
    builders.set(withTag(image), first);
    if (isDeepStrictEqual([build, platform], [first.build, first.platform])) return [];
    const reason = `is also the image of ${first.service}, whose build or platform differs: give each its own name`;
    return [{ path: ['services', service, 'image'], reason }];
  });
}
