/** Reads the labels that Docker Compose puts on its containers. */

import * as v from 'valibot';
import type { ComposeOrigin } from './container.ts';
import type { EngineContainer } from './engine-container.ts';

const labels = v.object({
  'com.docker.compose.project': v.string(),
  'com.docker.compose.service': v.string(),
  'com.docker.compose.project.working_dir': v.exactOptional(v.string()),
  'com.docker.compose.config-hash': v.exactOptional(v.string()),
  'com.docker.compose.oneoff': v.exactOptional(v.string()),
});

const CONTAINER_LABEL =
  /^com\.docker\.compose\.(?:config-hash|container-number|oneoff|project\.working_dir)$/;

/** Returns undefined for containers that Compose did not create, and for those of `docker compose run`. */
export function parseComposeOrigin(all: Readonly<Record<string, string>>): ComposeOrigin | undefined {
  const parsed = v.safeParse(labels, all);
  if (!parsed.success || parsed.output['com.docker.compose.oneoff'] === 'True') return undefined;
  // A container also inherits the project and the service from an image that Compose built.
  if (!Object.keys(all).some((name) => CONTAINER_LABEL.test(name))) return undefined;
  return {
    project: parsed.output['com.docker.compose.project'],
    service: parsed.output['com.docker.compose.service'],
    directory: parsed.output['com.docker.compose.project.working_dir'],
    definition: parsed.output['com.docker.compose.config-hash'],
  };
}

/** Selects the containers that Compose created for the given services of a project. */
export function composedContainers(
  services: readonly string[],
  { name, all }: { readonly name: string; readonly all: readonly EngineContainer[] },
): EngineContainer[] {
  return all.filter(({ labels }) => {
    const origin = parseComposeOrigin(labels);
    return origin?.project === name && services.includes(origin.service);
  });
}
