/** Adds Rollcall's keys to the text of a Compose file. */
import { CliError } from '../../model/errors.ts';
import { EXTENSION } from '../app/file/extension.ts';
import type { NodeChoice } from './choose-nodes.ts';
import { Draft } from './draft.ts';
import { scalarText } from './yaml-text.ts';

export interface Additions {
  /** The project name, for a file that has none. */
  readonly name: string | undefined;
  readonly host: string | undefined;
  readonly https: boolean | undefined;
  readonly nodes: readonly NodeChoice[];
  /** The names of all services. */
  readonly services: readonly string[];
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
export function complete(text: string, { name, host, https, nodes, services }: Additions): Completion {
  const draft = new Draft(text);
  if (name !== undefined) draft.prepend('name', scalarText(name));
  if (host !== undefined) draft.set([EXTENSION, 'host'], scalarText(host));
  if (https !== undefined) draft.set([EXTENSION, 'https'], String(https));
  const changed: string[] = [];
  for (const node of nodes) if (addNode(draft, node)) changed.push(node.name);
  for (const service of services) {
    const isNode = draft.get(['services', service, EXTENSION]) !== undefined;
    keepContainerName(draft, service, isNode);
    // Nodes are numbered, and several run during a deploy.
    const keys = isNode ? ['ports', 'hostname', 'container_name'] : ['container_name'];
    for (const key of keys) draft.disable(['services', service, key]);
  }
  const heir = services.find((service) => changed.some((node) => node === extendedService(draft, service)));
  if (heir !== undefined) throw rejection(`${heir} would inherit ${EXTENSION} through \`extends\``, draft);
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
