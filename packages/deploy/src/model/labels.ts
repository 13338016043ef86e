import * as v from 'valibot';
import { backupEntry } from './built-in.ts';
import type { DesiredContainer, FoundContainer, Spec } from './container.ts';
import type { EngineContainer } from './engine-container.ts';
import { extraSettings } from './extra-settings.ts';
import { gatewaysOf } from './gateway.ts';
import { byNumber } from './names.ts';
import type { NetworkDefinition } from './network-settings.ts';
import { DEFINITION_LABEL, definitionText } from './network-settings.ts';
import { addressOf, HELD_PORTS_LABEL, parseAddresses, portHolders } from './port-holders.ts';
import { runSettingsEntries } from './run-settings.ts';

export const CLUSTER_LABEL = 'rollcall.cluster';
/** The label of a lock container. It identifies the holder, as JSON. */
export const LOCK_LABEL = 'rollcall.lock';
export const lockName = (cluster: string) => `rollcall.lock.${cluster}`;
/** The label of the container that marks an unfinished deploy or rollback. */
export const PENDING_LABEL = 'rollcall.pending';
/** The same for a restore. */
export const RESTORE_LABEL = 'rollcall.restore';
/** The label of a container that only gives access to files. A killed command may leave one behind. */
export const TEMPORARY_LABEL = 'rollcall.temporary';
/** The label of a container that only keeps the image of a release. Its value is the cluster. */
export const PIN_LABEL = 'rollcall.pin';
const NODE_LABEL = 'rollcall.node';
const ROLE_LABEL = 'rollcall.role';
/** Backends only. */
const SERVICE_LABEL = 'rollcall.service';
/** The container's `Spec` as JSON. The image's ID is not in it, as the engine knows that. */
const SPEC_LABEL = 'rollcall.spec';
const SLOT_LABEL = 'rollcall.place';
const FINISHING_LABEL = 'rollcall.finishing';
const PEERS_LABEL = 'rollcall.peers';
const PLACEHOLDER_LABEL = 'rollcall.memory';

const port = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535));
const published = v.object({
  bind: v.string(),
  http: port,
  https: v.exactOptional(port),
  stats: port,
  statsBind: v.exactOptional(v.string()),
  tcp: v.exactOptional(v.record(v.string(), port)),
});
/** A spec as it is stored in labels and releases. */
export const specSchema = v.object({
  image: v.string(),
  env: v.record(v.string(), v.string()),
  service: v.exactOptional(v.string()),
  routes: v.exactOptional(v.array(v.string())),
  serviceNames: v.exactOptional(v.array(v.string())),
  ownNames: v.exactOptional(v.array(v.string())),
  initialServiceNames: v.exactOptional(v.array(v.string())),
  published: v.exactOptional(published),
  sharedPorts: v.exactOptional(published),
  app: v.exactOptional(v.object({ name: v.string(), connected: v.boolean() })),
  release: v.exactOptional(v.number()),
  isFromFile: v.exactOptional(v.literal(true)),
  beforeDeploy: v.exactOptional(v.array(v.string())),
  hasBackupTools: v.exactOptional(v.literal(true)),
  runtime: v.exactOptional(v.string()),
  isJob: v.exactOptional(v.literal(true)),
  isBuiltIn: v.exactOptional(v.literal(true)),
  backup: v.exactOptional(backupEntry),
  extras: v.exactOptional(extraSettings),
  ...runSettingsEntries,
});

const specLabel = v.pipe(v.string(), v.parseJson(), specSchema);
const labels = v.object({
  [CLUSTER_LABEL]: v.string(),
  [NODE_LABEL]: v.string(),
  [ROLE_LABEL]: v.picklist(['balancer', 'backend', 'plain']),
  [SERVICE_LABEL]: v.exactOptional(v.string()),
  [SPEC_LABEL]: v.fallback(v.union([specLabel, v.undefined()]), undefined),
  [SLOT_LABEL]: v.exactOptional(v.string()),
  [FINISHING_LABEL]: v.exactOptional(v.picklist(['watched', 'unwatched'])),
  [PLACEHOLDER_LABEL]: v.exactOptional(v.string()),
});

/** Whether the CLI has created a container for its own use, in which case the version of its image does not matter. */
export function isAuxiliary(all: Readonly<Record<string, string>>): boolean {
  return [LOCK_LABEL, PENDING_LABEL, RESTORE_LABEL, TEMPORARY_LABEL, PIN_LABEL].some((label) => label in all);
}

/** The labels that all nodes of one service have in common, or all balancers. */
export function identityLabels(
  cluster: string,
  { role, spec }: Pick<DesiredContainer, 'role' | 'spec'>,
): Record<string, string> {
  return {
    [CLUSTER_LABEL]: cluster,
    [ROLE_LABEL]: role,
    ...(spec.service !== undefined && { [SERVICE_LABEL]: spec.service }),
  };
}

export function containerLabels(
  cluster: string,
  container: Omit<DesiredContainer, 'imageId'>,
): Record<string, string> {
  return { ...sharedLabels(cluster, container), ...instanceLabels(container) };
}

/** The labels that all containers with one spec have in common. */
export function sharedLabels(
  cluster: string,
  { role, spec }: Pick<DesiredContainer, 'role' | 'spec'>,
): Record<string, string> {
  return { ...identityLabels(cluster, { role, spec }), [SPEC_LABEL]: JSON.stringify(spec) };
}

export function instanceLabels({
  node,
  slot,
  finishing,
  peers,
  isPlaceholder,
}: Pick<DesiredContainer, 'peers' | 'node' | 'slot' | 'finishing' | 'isPlaceholder'>): Record<
  string,
  string
> {
  return {
    [NODE_LABEL]: node,
    ...(slot !== undefined && { [SLOT_LABEL]: slot }),
    ...(finishing && { [FINISHING_LABEL]: finishing }),
    ...(peers && { [PEERS_LABEL]: Object.values(peers).join() }),
    ...(isPlaceholder && { [PLACEHOLDER_LABEL]: 'true' }),
  };
}

/** Undefined if the label is missing or unreadable. */
export function specInLabels(all: Readonly<Record<string, string>>): Spec | undefined {
  const parsed = v.safeParse(specLabel, all[SPEC_LABEL]);
  return parsed.success ? parsed.output : undefined;
}

/** Selects a cluster's nodes. Balancers come first, and each role is sorted by number. */
export function clusterContainers(cluster: string, all: readonly EngineContainer[]): FoundContainer[] {
  return labeledContainers(cluster, all).filter((each) => each.role !== 'plain' && !isLeaving(each));
}

/** Selects the workers that were replaced or removed during a job. They are no longer part of the cluster. */
export function leavingContainers({
  name,
  all,
}: {
  readonly name: string;
  readonly all: readonly EngineContainer[];
}): FoundContainer[] {
  return labeledContainers(name, all.filter(isLeaving));
}

/** Labels cannot change, so the container's name is the mark. */
const LEAVING = 'rollcall.leaving.';

export const leavingName = (name: string) => `${LEAVING}${name}`;

export const isLeaving = ({ name }: { readonly name: string }) => name.startsWith(LEAVING);

/** Selects the containers of a cluster that are not nodes, such as a database. */
export function plainContainers({
  name,
  all,
}: {
  readonly name: string;
  readonly all: readonly EngineContainer[];
}): FoundContainer[] {
  return labeledContainers(name, all).filter(({ role }) => role === 'plain');
}

/** Each snapshot is searched many times. */
const parsedLabels = new WeakMap<object, v.SafeParseResult<typeof labels>>();

/** Selects all containers that a cluster has created for its services and balancers. */
export function labeledContainers(cluster: string, all: readonly EngineContainer[]): FoundContainer[] {
  const found = all.flatMap((container) => {
    const parsed = parsedLabels.get(container.labels) ?? v.safeParse(labels, container.labels);
    parsedLabels.set(container.labels, parsed);
    if (!parsed.success || parsed.output[CLUSTER_LABEL] !== cluster) return [];
    const {
      [NODE_LABEL]: node,
      [ROLE_LABEL]: role,
      [SERVICE_LABEL]: service,
      [SPEC_LABEL]: spec,
      [SLOT_LABEL]: slot = container.id,
      [FINISHING_LABEL]: finishing,
      [PLACEHOLDER_LABEL]: placeholder,
    } = parsed.output;
    const { id, name, imageId, state, createdAt, networks, mounts } = container;
    const known = { id, name, node, role, service, imageId, state, createdAt, networks, mounts, spec, slot };
    const peerIds = container.labels[PEERS_LABEL]?.split(',');
    const held = container.labels[HELD_PORTS_LABEL];
    return [
      {
        ...known,
        ...(peerIds && { peerIds }),
        ...(container.host !== undefined && { host: container.host }),
        ...(finishing && { finishing }),
        ...(placeholder !== undefined && { isPlaceholder: true as const }),
        ...(held !== undefined && heldPorts(held, cluster, all)),
      },
    ];
  });
  const rank = ({ role }: FoundContainer) => (role === 'balancer' ? 0 : 1);
  return found.sort((a, b) => rank(a) - rank(b) || byNumber(a.node, b.node));
}

function heldPorts(
  label: string,
  cluster: string,
  all: readonly EngineContainer[],
): Pick<FoundContainer, 'heldPorts' | 'closedPorts'> {
  const heldPorts = parseAddresses(label);
  const owners = [cluster, ...gatewaysOf({ name: cluster, all }).map(({ site }) => site.owner)];
  const open = owners.flatMap((owner) => portHolders(owner, all)).filter(({ state }) => state === 'running');
  const closedPorts = heldPorts.filter((port) => !open.map(addressOf).includes(addressOf(port)));
  return { heldPorts, ...(closedPorts.length > 0 && { closedPorts }) };
}

/** The names of all clusters on the engine. */
export function clusterNames(all: readonly EngineContainer[]): string[] {
  return [...new Set(all.flatMap((container) => container.labels[CLUSTER_LABEL] ?? []))].sort();
}

export function networkLabels(cluster: string, definition: NetworkDefinition): Record<string, string> {
  return { ...definition.labels, [CLUSTER_LABEL]: cluster, [DEFINITION_LABEL]: definitionText(definition) };
}
