/** A cluster on a Docker Swarm. See docs/internals/swarm.md. */

import { hasSchedule, msg, releaseName, type Spec, suggest } from '@rollcall/deploy';
import * as v from 'valibot';
import { whyCopyPins } from './mounted-files.ts';

/** The label of a cluster's overlay network. Its value is the ID of the manager that has the cluster's data. */
export const MANAGER_LABEL = 'rollcall.manager';
/** Docker gives the container of each task this label. */
export const TASK_LABEL = 'com.docker.swarm.task.id';
/** The same for the name of the task's service. */
export const SERVICE_LABEL = 'com.docker.swarm.service.name';
/** Images with a control port have this label. */
export const CONTROL_LABEL = 'rollcall.control';

/** How to make a change that needs a new network. */
export const RECREATE_ADVICE = [
  msg`Run ${suggest('down')}, and then deploy again. The site is down in between.`,
  'Named volumes and certificates are kept. Anonymous volumes are not reattached, and the release history is lost.',
];

/** What `x-rollcall.swarm` specifies. */
export const swarmSettings = v.object({
  /** Maps host names to the addresses of their engines. */
  hosts: v.optional(v.record(v.string(), v.string())),
  /** The repository through which images reach the hosts. */
  registry: v.optional(v.string()),
  encrypted: v.optional(v.boolean()),
  /** The MTU of the link between the hosts. */
  mtu: v.optional(v.number()),
});

export type SwarmSettings = v.InferOutput<typeof swarmSettings>;

/** A machine of the Swarm. Docker calls it a node. */
export interface SwarmHost {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly engineVersion: string;
  /** As `uname -m` prints it. */
  readonly architecture: string;
  /** `unavailable` means that it was paused or drained with `docker node update`. */
  readonly state: 'ready' | 'down' | 'unavailable';
  readonly role: 'manager' | 'worker';
  /** A deploy has given it the cluster's images, so it runs a balancer. */
  readonly isMember: boolean;
  /** All clusters of which it is a member. */
  readonly clusters: readonly string[];
  /** `rollcall drain --host` has moved its nodes away. */
  readonly isDrained: boolean;
}

export const memberLabel = (cluster: string) => `rollcall.member.${cluster}`;
export const drainedLabel = (cluster: string) => `rollcall.drained.${cluster}`;

/** Whether a host should be running a balancer now. */
export function isActive({ state, isMember }: SwarmHost): boolean {
  return isMember && state === 'ready';
}

/** The name of a Swarm service, which cannot contain a dot. */
export function swarmServiceName(cluster: string, service: string): string {
  return `${cluster}_${service}`.replaceAll('.', '-');
}

/**
 * Why a service cannot have its name on a Swarm, which ignores letter case; undefined if it can.
 *
 * @param others the names of other services of the app
 */
export function swarmNameProblem(service: string, others: readonly string[]): string | undefined {
  const key = (name: string) => swarmServiceName('', name).toLowerCase();
  // These are the holders and the job that pulls images.
  if (/^ha_(\d+|pull|name_.*)$/i.test(service)) return 'is reserved for Rollcall on a Swarm';
  const twin = others.find((other) => key(other) === key(service));
  return twin && `has the same name as ${twin} on a Swarm`;
}

/**
 * A task pulls its image before it uses a local one, so a name on Docker Hub would win over a shipped image. No registry
 * listens at this address, and only root could start one.
 *
 * With the classic image store, a prune leaves an image in use only its alphabetically last name. Tasks need this one,
 * so it must sort after the `docker.io/` names that the image also has on the manager.
 */
const NO_REGISTRY = 'localhost:1';
/** Services keep this name until their next update. */
const EARLIER_NO_REGISTRY = '127.0.0.1:1';

/** The name of an image that was shipped to the hosts. */
export function shippedName(cluster: string, digest: string): string {
  return `${NO_REGISTRY}/${releaseName(cluster, digest)}`;
}

/** @param cluster undefined for any cluster */
export function isShippedName(name: string, cluster?: string): boolean {
  return [NO_REGISTRY, EARLIER_NO_REGISTRY].some((each) =>
    name.startsWith(`${each}/${cluster === undefined ? '' : releaseName(cluster, '')}`),
  );
}

/**
 * Why the nodes of a service run as containers on the manager instead of as tasks; undefined if they are spread.
 *
 * @param imageVolumes the paths of its image's VOLUME instructions
 */
export function whyPinned(spec: Spec, imageVolumes: readonly string[]): string | undefined {
  const { volumes = {}, networks = [], tmpfs = {}, extras = {} } = spec;
  const [volume] = [
    ...Object.keys(volumes),
    ...imageVolumes.filter((path) => !(path in { ...tmpfs, ...extras.mountedFiles })),
  ];
  if (volume !== undefined) return `it has a volume at ${volume}`;
  // A host that is cut off keeps its task running while Swarm starts another.
  if (extras.updateOrder === 'stop-first') return 'its nodes must not overlap (stop-first)';
  if (hasSchedule(spec)) return 'it has a schedule';
  if (networks.length > 0) return `it uses the network ${networks[0]}`;
  const local = extras.networks?.find(({ definition }) => definition?.driver);
  if (local) return `it uses the network ${local.network}`;
  const [unsupported] = [
    ...Object.keys(extras.hostConfig ?? {}).filter((field) => !field.startsWith('Dns')),
    ...(extras.links ? ['links with an alias'] : []),
    ...(extras.domainName ? ['domainname'] : []),
  ];
  if (unsupported) return `Swarm does not support ${unsupported}`;
  if (extras.privileged) return 'Swarm does not support privileged';
  if (extras.securityOptions?.length) return 'Swarm does not support security_opt';
  const option = Object.values(tmpfs)
    .flatMap((options) => options.split(','))
    .find((each) => !/^(size=\d+[kmg]?|mode=[0-7]+|rw|noexec|nosuid|nodev|)$/i.test(each));
  return option ? `Swarm does not support the tmpfs option ${option}` : whyCopyPins(spec);
}
