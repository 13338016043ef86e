/** Adds Rollcall's keys to the text of a Compose file. */
import { CliError, DUAL_STACK } from '@rollcall/deploy';
import { EXTENSION } from '../file/extension.ts';
import type { NodeChoice } from './choose-nodes.ts';
import { closePorts, closeTcpRoutes } from './close-ports.ts';
import { Draft } from './draft.ts';
import type { Variables } from './variables.ts';
import { scalarText } from './yaml-text.ts';

export interface Additions {
  /** The project name, for a file that has none. */
  readonly name: string | undefined;
  readonly host: string | undefined;
  readonly https: boolean | undefined;
  /** The main service first. */
  readonly nodes: readonly NodeChoice[];
  /** The names of all services. */
  readonly services: readonly string[];
  /** Those that are not nodes. */
  readonly plain: readonly string[];
  /** Whether the app is being prepared for a server, where only its route may be public. */
  readonly isForServer: boolean;
  readonly variables: Variables;
}

export interface Completion {
  readonly text: string;
  /** One line for each change. */
  readonly changes: readonly string[];
  /** The changes that are left to the user. */
  readonly warnings: readonly string[];
}

/**
 * Returns the completed text. It is idempotent.
 *
 * @throws CliError `FILE_UNFIT` if the edits would change more than the intended keys
 */
export function complete(text: string, additions: Additions): Completion {
  const { name, host, https, nodes, services, plain, isForServer, variables } = additions;
  const draft = new Draft(text);
  if (name !== undefined) draft.prepend('name', scalarText(name));
  if (host !== undefined) addHost(draft, host, additions);
  if (https !== undefined) draft.set([EXTENSION, 'https'], String(https));
  const changed: string[] = [];
  for (const node of nodes) if (addNode(draft, node)) changed.push(node.name);
  if (isForServer) for (const service of plain) closePorts(draft, service, variables);
  for (const service of services) {
    const isNode = draft.get(['services', service, EXTENSION]) !== undefined;
    keepContainerName(draft, service, isNode);
    // Nodes are numbered, and several run during a deploy.
    const keys = isNode ? ['ports', 'hostname', 'container_name'] : ['container_name'];
    for (const key of keys) draft.disable(['services', service, key]);
  }
  const heir = services.find((service) => changed.some((node) => node === extendedService(draft, service)));
  if (heir !== undefined) throw rejection(`${heir} would inherit ${EXTENSION} through \`extends\``, draft);
  return verified(draft);
}

/**
 * Closes the ports in a file that Compose merges with the first one.
 *
 * @throws CliError `FILE_UNFIT` as `complete`
 */
export function completeOverride(text: string, { plain, isForServer, variables }: Additions): Completion {
  const draft = new Draft(text);
  if (isForServer) for (const service of plain) closePorts(draft, service, variables);
  return verified(draft);
}

function addHost(draft: Draft, host: string, { nodes, services, isForServer }: Additions): void {
  const lacks = (key: string) => draft.get([EXTENSION, key]) === undefined;
  const wasLocal = ['host', 'bind', 'swarm'].every(lacks);
  draft.set([EXTENSION, 'host'], scalarText(host));
  if (lacks('protect')) draft.set([EXTENSION, 'protect'], 'true');
  if (!isForServer) return;
  if (lacks('bind')) draft.set([EXTENSION, 'bind'], DUAL_STACK);
  if (wasLocal)
    for (const service of services) if (service !== nodes[0]?.name) closeTcpRoutes(draft, service);
}

function verified(draft: Draft): Completion {
  if (!draft.isAsIntended())
    throw rejection('its anchors or its layout would make other keys change too', draft);
  return draft;
}

/** @returns whether the service has changed */
function addNode(draft: Draft, { name, route, port }: NodeChoice): boolean {
  const path = ['services', name, EXTENSION];
  const before = draft.changes.length;
  if (route !== undefined) draft.set([...path, 'route'], scalarText(route));
  if (port !== undefined) draft.set([...path, 'port'], /^\d+$/.test(port) ? port : scalarText(port));
  if (draft.get(path) === undefined) draft.set(path, '{}');
  return draft.changes.length > before;
}

/** Other services may call a container by its `container_name`, also in code or in an `env_file`. */
function keepContainerName(draft: Draft, service: string, isNode: boolean): void {
  const path = ['services', service];
  const name = draft.get([...path, 'container_name']);
  if (typeof name !== 'string' || name === service) return;
  const hasOwnNetworks = ['networks', 'network_mode', 'extends'].some((key) => draft.get([...path, key]));
  if (isNode || hasOwnNetworks) {
    draft.warnings.push(`The host name ${name} will no longer resolve. Other services must use ${service}.`);
  } else draft.set([...path, 'networks', 'default', 'aliases'], `[${scalarText(name)}]`);
}

/** The service of the same file that a service extends. */
function extendedService(draft: Draft, service: string): unknown {
  const path = ['services', service, 'extends'];
  return draft.get([...path, 'file']) ? undefined : (draft.get([...path, 'service']) ?? draft.get(path));
}

function rejection(reason: string, { changes }: Draft): CliError {
  return new CliError('FILE_UNFIT', `the Compose file was not changed, because ${reason}`, {
    advice: [
      'Make these changes manually. Keep them out of what other services inherit:',
      ...changes.map((change) => `  ${change}`),
    ],
  });
}
