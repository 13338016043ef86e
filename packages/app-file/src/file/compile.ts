/** Compiles a Compose project into an app, and collects every problem in it. */

import { isDeepStrictEqual } from 'node:util';
import { CLUSTER_NAME_SYNTAX, isClusterName, withTag } from '@rollcall/deploy';
import { multiHostRules } from '@rollcall/drivers';
import * as v from 'valibot';
import type { ImageSource } from '../images/images.ts';
import type { App, AppService } from './app.ts';
import { compileService } from './compile-service.ts';
import {
  type ClusterExtension,
  clusterExtension,
  EXTENSION,
  extensionOf,
  misspelledExtensions,
} from './extension.ts';
import { type ProjectKeys, projectKeys } from './keys.ts';
import { issueProblems, type Problem } from './problems.ts';
import { mappingAt } from './values.ts';

/** The app is undefined if there are problems. */
export interface Compiled {
  readonly app: App | undefined;
  readonly problems: readonly Problem[];
}

/** @param document the output of `docker compose config` */
export function compileApp(document: unknown): Compiled {
  const top = v.safeParse(projectKeys, document, { message: 'has a value that Rollcall cannot read' });
  const own = v.safeParse(clusterExtension, extensionOf(document) ?? null);
  // The services are checked even if the top level has problems, so that one run reports all of them.
  const project = top.success ? top.output : { services: servicesOf(document) };
  const { name = '', services: definitions = {}, volumes = {} } = project;
  const jobs = new Set(Object.values(definitions).flatMap(awaitedJobs));
  const compiled = Object.entries(definitions).map(([service, definition]) =>
    compileService(service, definition, project, jobs.has(service)),
  );
  const services = compiled.flatMap(({ service }) => service ?? []);
  const problems = [
    ...issueProblems(top.issues ?? [], []),
    ...issueProblems(own.issues ?? [], [EXTENSION]),
    ...misspelledExtensions(document, []),
    ...(top.success ? projectProblems(top.output) : []),
    ...(own.success ? [...balancerProblems(own.output), ...unsupportedKeys(own.output)] : []),
    ...compiled.flatMap((each) => each.problems),
    ...(own.success ? unsupportedNames(own.output, Object.keys(definitions)) : []),
    ...routeConflicts(services),
    ...buildConflicts(services),
  ];
  if (problems.length > 0 || !own.success) return { app: undefined, problems };
  const appVolumes = Object.entries(volumes).map(([key, volume]) => ({
    name: volume.name ?? key,
    isExternal: volume.external === true,
    driver: volume.driver,
    driverOptions: volume.driver_opts,
    labels: volume.labels,
  }));
  return { app: { name, cluster: own.output, services, volumes: appVolumes }, problems };
}

function servicesOf(document: unknown): Record<string, unknown> {
  return mappingAt(mappingAt(document)['services']);
}

function awaitedJobs(definition: unknown): string[] {
  const dependencies = mappingAt(mappingAt(definition)['depends_on']);
  return Object.entries(dependencies)
    .filter(([, each]) => mappingAt(each)['condition'] === 'service_completed_successfully')
    .map(([service]) => service);
}

function projectProblems({ name = '', networks = {}, services = {} }: ProjectKeys): Problem[] {
  const problems: Problem[] = [];
  if (!isClusterName(name)) problems.push({ path: ['name'], reason: `must be ${CLUSTER_NAME_SYNTAX}` });
  if (Object.values(services).every((each) => extensionOf(each) === undefined)) {
    problems.push({
      path: ['services'],
      reason: `has no service with ${EXTENSION}: add it to your app's service`,
    });
  }
  for (const [key, network] of Object.entries(networks)) {
    if (network.external || (key === 'default' && network.name === `${name}_default`)) continue;
    const reason =
      "is not supported: all services share the cluster's network. Remove it, also from the services";
    problems.push({ path: ['networks', key], reason });
  }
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
