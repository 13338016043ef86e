import { parseArchitecture } from './architecture.ts';
import type { ServiceBuild } from './base-images.ts';
import { parseProject } from './definition.ts';
import type { Compose } from './program.ts';

/**
 * Returns a build, and those that Compose runs with it because `additional_contexts` names them as `service:NAME`.
 *
 * @throws CliError `COMPOSE_FAILED`
 */
export async function withLinkedBuilds(
  build: ServiceBuild,
  compose: Compose,
  project: string,
): Promise<ServiceBuild[]> {
  const builds = new Map([[build.service, build]]);
  for (const { section } of builds.values()) {
    for (const source of Object.values(section['additional_contexts'] ?? {})) {
      const [, service] = /^service:(.+)/.exec(String(source)) ?? [];
      if (service === undefined || builds.has(service)) continue;
      const config = await compose.run(['config', '--format', 'json', service], project);
      const linked = parseProject(config).services[service];
      const architecture = parseArchitecture(linked?.platform ?? undefined) ?? build.architecture;
      builds.set(service, { service, section: linked?.build ?? {}, architecture });
    }
  }
  return [...builds.values()];
}
