/** Keeps a preview out of the networks and namespaces of other containers. */
import type { Problem } from '../file/problems.ts';
import { resolveReferences } from '../file/references.ts';
import { type Mapping, mappingAt } from '../file/values.ts';

/**
 * Makes every network an ordinary one of the preview, without fixed addresses.
 *
 * @param document the output of `docker compose config`
 */
export function withOwnNetworks(document: unknown): Mapping {
  const { name, networks, services } = mappingAt(document);
  return {
    ...mappingAt(document),
    networks: mapValues(networks, ({ internal = null }, key) => ({ name: `${name}_${key}`, internal })),
    services: mapValues(services, (keys) => ({
      ...keys,
      networks: keys['networks'] ? mapValues(keys['networks'], ({ aliases = null }) => ({ aliases })) : null,
      // All containers in Docker's default network reach each other.
      ...(/^(bridge|default)$/.test(String(keys['network_mode'])) && { network_mode: null }),
      external_links: null,
      mac_address: null,
    })),
  };
}

/** The keys that lead to the host or to a container outside the file, for which a preview has no substitute. */
export function outsideReferences(document: unknown): Problem[] {
  const services = mappingAt(mappingAt(document)['services']);
  const reason =
    'would give a preview access to production. Remove it in an override file, or leave the service out with a profile';
  return Object.keys(services).flatMap((service) => {
    const { definition } = resolveReferences(service, services);
    return ['network_mode', 'pid', 'ipc', 'volumes_from', 'privileged', 'devices']
      .filter((key) =>
        [definition[key] ?? []]
          .flat()
          .some((value) => !/^(service:.+|none|private|shareable|false)$/.test(String(value))),
      )
      .map((key) => ({ path: ['services', service, key], reason }));
  });
}

function mapValues(parent: unknown, change: (value: Mapping, key: string) => Mapping): Mapping {
  return Object.fromEntries(
    Object.entries(mappingAt(parent)).map(([key, value]) => [key, change(mappingAt(value), key)]),
  );
}
