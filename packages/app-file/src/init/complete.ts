/** Adds Rollcall's keys to the texts of a project's files. It is idempotent. */

import { CliError, DUAL_STACK, NO_PORT } from '@rollcall/deploy';
import { EXTENSION, runsAsNodes } from '../file/extension.ts';
import { type Mapping, mappingAt } from '../file/values.ts';
import type { Variables } from '../file/variables.ts';
import type { Choices, NodeChoice } from './choose-nodes.ts';
import { closePorts, closeTcpRoutes, staysPublic } from './close-ports.ts';
import { sharesVolumes } from './downtime.ts';
import type { Draft } from './draft.ts';
import { applyFramework } from './frameworks/apply.ts';
import type { Recognized } from './frameworks/recognize.ts';
import { hasHttpRoute } from './main-service.ts';
import { isDiscovered } from './service-kind.ts';
import { isTcp, mainMapping } from './service-port.ts';
import type { Service } from './services.ts';
import { scalarText } from './yaml-text.ts';

export interface Additions extends Choices {
  /** The project name, for a file that has none. */
  readonly name: string | undefined;
  readonly host: string | undefined;
  readonly https: boolean | undefined;
  readonly services: readonly Service[];
  /** Whether the app is being prepared for a server, where only its main service may be public. */
  readonly isForServer: boolean;
  readonly variables: Variables;
  readonly apps: ReadonlyMap<Service, Recognized>;
  /** Whether `init` creates the main file. */
  readonly isNew: boolean;
}

/** The files that may be edited, by path. */
type Drafts = ReadonlyMap<string, Draft>;

const SERVER_KEYS = ['host', 'swarm'];
const LOCAL_HTTP = 8080;
const LOOPBACK = '127.0.0.1';

/**
 * @param top the main file
 * @throws CliError `FILE_UNFIT` if the edits would change more than the intended keys
 */
export function complete(top: Draft, drafts: Drafts, additions: Additions): void {
  const { name, host, https, nodes, services, main, front, isForServer, variables } = additions;
  const lacks = (key: string) => top.get([EXTENSION, key]) === undefined;
  const wasLocal = [...SERVER_KEYS, 'bind'].every(lacks);
  if (name !== undefined) top.prepend('name', scalarText(name));
  if (host !== undefined) top.set([EXTENSION, 'host'], scalarText(host));
  if (host !== undefined && lacks('protect')) top.set([EXTENSION, 'protect'], 'true');
  placeBalancer(top, additions, wasLocal);
  if (https !== undefined) top.set([EXTENSION, 'https'], String(https));
  for (const node of nodes) addNode(drafts, node, services);
  for (const [service, framework] of additions.apps) {
    const draft = drafts.get(service.home);
    if (draft && !service.isNode && !isExtended(service, services))
      applyFramework(draft, service, framework, additions.isNew);
  }
  const all = [...drafts.values()];
  for (const draft of all) draft.settle();
  for (const service of services.toSorted((one, other) => one.layers.length - other.layers.length)) {
    const node = nodes.find((each) => each.service === service);
    stopInheritance(drafts, service, node);
  }
  for (const service of isForServer ? services : []) {
    const isNode = service.isNode || nodes.some((each) => each.service === service);
    for (const { path, name } of service.layers) {
      const draft = drafts.get(path);
      if (!draft || service === main) continue;
      const users = services.filter(({ layers }) =>
        layers.some((each) => each.path === path && each.name === name),
      );
      if (!isNode)
        closePorts(draft, name, variables, (port) =>
          users.some((each) => staysPublic(port, each, front, services)),
        );
      else if (wasLocal && name === service.name) closeTcpRoutes(draft, name);
    }
  }
  // Commands recognize an app file by this key.
  const hasKey = [[], ...services.map((each) => ['services', each.name])].some(
    (path) => top.get([...path, EXTENSION]) !== undefined,
  );
  if (!hasKey && !services.some(({ isNode }) => isNode)) top.set([EXTENSION], '{}');
  for (const draft of all) draft.settle();
  if (all.every((draft) => draft.isAsIntended())) return;
  throw new CliError(
    'FILE_UNFIT',
    'the Compose file was not changed, because its layout would make other keys change too',
    {
      advice: [
        'Make these changes manually:',
        ...all.flatMap(({ changes }) => changes.map((change) => `  ${change}`)),
      ],
    },
  );
}

/** Keeps the balancer off the ports that the app's own containers, or a proxy outside the app, listen on. */
function placeBalancer(
  top: Draft,
  { services, nodes, main, host, https, isForServer }: Additions,
  wasLocal: boolean,
): void {
  const key = (name: string) => top.get([EXTENSION, name]);
  const plain = services.filter((each) => !each.isNode && !nodes.some(({ service }) => service === each));
  const taken = [
    ...plain.filter(({ isEnabled }) => isEnabled).flatMap(({ mappings }) => mappings.filter(isTcp)),
    ...nodes.flatMap(({ service, route }) => (route?.startsWith('tcp:') && mainMapping(service)) || []),
  ].map(({ published }) => Number(published));
  const getsRoute = nodes.some(({ route }) => route);
  const isRouted =
    getsRoute || services.some((each) => hasHttpRoute(each) || (!wasLocal && each['x-rollcall']?.route));
  if (!isRouted && plain.some((each) => each['network_mode'] === 'host' || isDiscovered(each)))
    taken.push(80);
  const usual = SERVER_KEYS.some(key) || (https ?? key('https')) ? 80 : LOCAL_HTTP;
  if (key('http') === undefined && taken.includes(usual) && !https) {
    let port = Number(main && mainMapping(main)?.published) || LOCAL_HTTP;
    while (taken.includes(port)) port += 1;
    top.set([EXTENSION, 'http'], String(port), `leaves ${usual} to another service`);
  }
  if (host !== undefined && isForServer && key('bind') === undefined)
    top.set([EXTENSION, 'bind'], isRouted || key('http') === undefined ? DUAL_STACK : LOOPBACK);
  if (!isRouted || usual !== 80 || !(getsRoute || host)) return;
  if (key('http') !== undefined && key('http') !== 80)
    top.warnings.push(
      `Routes are served on port ${key('http')}. To use port 80, free it and remove ${EXTENSION}.http.`,
    );
  if (key('bind') === LOOPBACK)
    top.warnings.push(`Routes are not public until you set ${EXTENSION}.bind to ${DUAL_STACK}.`);
}

function addNode(drafts: Drafts, { service, route, port }: NodeChoice, all: readonly Service[]): void {
  const path = ['services', service.name, EXTENSION];
  const draft = drafts.get(service.home);
  if (route !== undefined) draft?.set([...path, 'route'], scalarText(route));
  if (port !== undefined) draft?.set([...path, 'port'], /^\d+$/.test(port) ? port : scalarText(port));
  if (!service.isNode && draft?.get(path) === undefined) draft?.set(path, '{}');
  const isOpen = !service.isNode && port !== NO_PORT && !mappingAt(service['deploy'])['update_config'];
  if (isOpen && sharesVolumes(service, all) && !isExtended(service, all))
    draft?.set(
      ['services', service.name, 'deploy', 'update_config', 'order'],
      'start-first',
      'its old and new nodes can share its volumes',
    );
}

/** Overrides what a service would newly inherit through `extends`. */
function stopInheritance(drafts: Drafts, service: Service, node: NodeChoice | undefined): void {
  const layers = service.layers.map(
    ({ path, name, definition }) =>
      drafts.get(path)?.get(['services', name, EXTENSION]) ?? definition[EXTENSION],
  );
  if (!layers.some(Boolean)) return;
  const merged: Mapping = Object.assign({}, ...layers.map(mappingAt));
  const set = (key: string, value: string) =>
    drafts.get(service.home)?.set(['services', service.name, EXTENSION, key], value);
  const isNode = service.isNode || node !== undefined;
  if (runsAsNodes({ [EXTENSION]: merged }) !== isNode) set('plain', String(!isNode));
  const route = node?.route ?? (service.isNode ? service['x-rollcall']?.route : undefined) ?? '';
  if (isNode && typeof merged['route'] === 'string' && merged['route'] !== route)
    set('route', scalarText(route));
}

/** A worker would inherit the keys that only suit a server. */
function isExtended(service: Service, all: readonly Service[]): boolean {
  return all.some((each) => each !== service && each.layers.some((layer) => layer.name === service.name));
}
