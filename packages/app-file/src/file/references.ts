/** The keys with which a service uses the namespaces or the volumes of another. */
import { EXTENSION, runsAsNodes } from './extension.ts';
import type { Problem } from './problems.ts';
import { type Mapping, mappingAt } from './values.ts';

const NAMESPACES = ['network_mode', 'pid', 'ipc'];

const listAt = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);

/** Rewrites a service so that `service:NAME` stands for every plain container that it uses, and is a dependency. */
export function resolveReferences(
  name: string,
  services: Mapping,
): { definition: Mapping; problems: Problem[] } {
  const keys = { ...mappingAt(services[name]) };
  const problems: Problem[] = [];
  const isNode = (service: string) => runsAsNodes(services[service]);
  const use = (service: string) => {
    const others = mappingAt(keys['depends_on']);
    // It follows that container anyway, and would otherwise restart twice.
    keys['depends_on'] = {
      ...others,
      [service]: { condition: 'service_started', ...mappingAt(others[service]), restart: false },
    };
    return `service:${service}`;
  };
  for (const key of NAMESPACES) {
    const service = serviceOf(String(keys[key]), services);
    if (service === undefined) continue;
    keys[key] = use(service);
    const reason = `cannot refer to ${service}, whose nodes come and go: remove ${EXTENSION} from ${service}`;
    if (isNode(service)) problems.push({ path: ['services', name, key], reason });
  }
  keys['volumes_from'] = listAt(keys['volumes_from']).flatMap((entry) => {
    const [, source = '', mode = ''] = /^(.*?)(:r[ow])?$/.exec(String(entry)) ?? [];
    const service = serviceOf(source.includes(':') ? source : `service:${source}`, services);
    if (service === undefined) return [entry];
    if (!isNode(service) && !isNode(name)) return [`${use(service)}${mode}`];
    // Nodes are replaced at their own pace, so they share volumes by name.
    const own = listAt(keys['volumes']).map(mappingAt);
    const mounts = listAt(mappingAt(services[service])['volumes'])
      .map(mappingAt)
      .filter(({ type, target }) => type !== 'tmpfs' && !own.some((each) => each['target'] === target));
    const reason = `cannot share anonymous volumes with nodes: give ${service} named volumes`;
    if (mounts.length === 0 || mounts.some((each) => !each['source']))
      problems.push({ path: ['services', name, 'volumes_from'], reason });
    keys['volumes'] = [
      ...own,
      ...mounts.map((each) => ({ ...each, ...(mode === ':ro' && { read_only: true }) })),
    ];
    return [];
  });
  // Docker's default network resolves no names, and its links break when their target is replaced.
  if (/^(bridge|default)$/.test(String(keys['network_mode'])) && (isNode(name) || isLinked(name, services)))
    keys['network_mode'] = null;
  return { definition: keys, problems };
}

function serviceOf(reference: string, services: Mapping): string | undefined {
  return Object.keys(services).find(
    (name) =>
      reference === `service:${name}` ||
      reference === `container:${mappingAt(services[name])['container_name']}`,
  );
}

function isLinked(name: string, services: Mapping): boolean {
  return Object.entries(services).some(([service, keys]) =>
    listAt(mappingAt(keys)['links']).some((link) => service === name || String(link).split(':')[0] === name),
  );
}
