/** The desired and the actual state of a cluster's containers. */

import { isDeepStrictEqual } from 'node:util';
import { readValue, settings } from '@rollcall/handler';
import type { BackupEntry } from './built-in.ts';
import type { ExtraSettings } from './extra-settings.ts';
import type { Mount } from './mounts.ts';
import type { RunSettings } from './run-settings.ts';

/** A plain container, such as a database, runs its image as it is. It is not a node. */
export type Role = 'balancer' | 'backend' | 'plain';

export type Environment = Readonly<Record<string, string>>;

/** The host ports on which a balancer is published. */
export interface Published {
  /** The address that the ports are bound to. */
  readonly bind: string;
  /** The host port for HAProxy's port 80. */
  readonly http: number;
  /** The host port for port 443; absent without HTTPS. */
  readonly https?: number;
  /** The host port for the stats page, port 1936. */
  readonly stats: number;
  /** The address of the stats page. It defaults to `bind`. */
  readonly statsBind?: string;
  /** Maps the port of each TCP route to its host port. */
  readonly tcp?: Readonly<Record<string, number>>;
}

/** A TCP port on the host. */
export interface HostPort {
  readonly address: string;
  readonly port: number;
}

/** The configuration of a container. It is stored in a label, so later commands can compare and reuse it. */
export interface Spec extends RunSettings {
  /** The image name as the user gave it. */
  readonly image: string;
  /** All environment variables except those for the service and its routes. */
  readonly env: Environment;
  /** Undefined for balancers. */
  readonly service?: string;
  /** Backends only. Undefined means that the image defines the routes. */
  readonly routes?: readonly string[];
  /** The services that a node can call by name. */
  readonly serviceNames?: readonly string[];
  /** The same for a plain container. It is not a difference, so a new service does not restart a database. */
  readonly initialServiceNames?: readonly string[];
  /** The names that it looks up in the cluster's network first. A change does not replace the container. */
  readonly ownNames?: readonly string[];
  /** Balancers only. */
  readonly published?: Published;
  /** Balancers after the first: the ports of the first one, whose clients they also accept. */
  readonly sharedPorts?: Published;
  /** Sidecars only. */
  readonly app?: App;
  /** The number of the release that introduced this spec. It is not a difference. */
  readonly release?: number;
  /** An app file defines the service, so it is removed when the file no longer has it. */
  readonly isFromFile?: true;
  /** The command that runs once before nodes with this spec are deployed. */
  readonly beforeDeploy?: readonly string[];
  /** Plain containers only: it runs to completion. */
  readonly isJob?: true;
  /** Rollcall has added the service to the app: see built-in.ts. */
  readonly isBuiltIn?: true;
  /** Backup nodes only. */
  readonly backup?: BackupEntry;
  /** The image is wrapped with `BACKUP_IMAGE` instead of the runtime, and its own program does not start. */
  readonly hasBackupTools?: true;
  /**
   * The ID of the image whose runtime a node mounts, if its own image has none. A desired spec without it accepts any.
   * It is not part of a release.
   */
  readonly runtime?: string;
  readonly extras?: ExtraSettings;
}

export function withoutRuntime({ runtime: _runtime, ...spec }: Spec): Spec {
  return spec;
}

/** The user's container that a sidecar adds to the cluster. */
export interface App {
  /** The container's name. */
  readonly name: string;
  /** `rollcall add` connected it to the cluster's network, so it is disconnected with its last sidecar. */
  readonly connected: boolean;
}

export interface DesiredContainer {
  readonly node: string;
  readonly role: Role;
  readonly spec: Spec;
  /** `sha256:…`: a rebuilt image has the old name and a new ID. */
  readonly imageId: string;
  /** The slot of the container that it replaces; undefined for an additional node. */
  readonly slot?: string;
  /** A placeholder is never started. It keeps the spec of a service that is scaled to 0. */
  readonly isPlaceholder?: true;
  /** Maps container paths to the anonymous volumes of the predecessor, as NAME:PATH. */
  readonly inheritedVolumes?: Readonly<Record<string, string>>;
  /** Maps services to the IDs of the containers whose namespaces or volumes it uses. */
  readonly peers?: Readonly<Record<string, string>>;
  /** Variables that only concern this deploy, and so are not part of the spec. */
  readonly deployVariables?: Environment;
  /** Makes it a one-off container, which runs a command instead of the service. */
  readonly oneOff?: OneOff;
  readonly finishing?: Finishing;
  /** Replaces the entrypoint and the command of a plain container that is `watched`. */
  readonly watchedCommand?: readonly string[];
}

/** Set for a plain container that may finish. Only the exit code of a `watched` one tells that from a stop. */
export type Finishing = 'watched' | 'unwatched';

export interface OneOff {
  readonly command: readonly string[];
  /** It has the service's names in its networks, and no entrypoint precedes its command. */
  readonly standsIn?: boolean;
  /** It stays out of the networks to which the user has connected the service's containers. */
  readonly isIsolated?: boolean;
  /** Undefined for a job, which has no stdin and outlives the process that starts it. */
  readonly attachment?: {
    readonly hasTerminal: boolean;
    /** Identifies the attached process. */
    readonly holder: string;
  };
}

export type ContainerState = 'created' | 'running' | 'paused' | 'restarting' | 'removing' | 'exited' | 'dead';

/** A container of the cluster that exists on the engine. */
export interface FoundContainer {
  readonly id: string;
  readonly name: string;
  readonly node: string;
  readonly role: Role;
  /** Undefined for balancers. */
  readonly service: string | undefined;
  readonly imageId: string;
  /** Undefined if the label is unreadable, in which case the container is always outdated. */
  readonly spec: Spec | undefined;
  readonly state: ContainerState;
  readonly createdAt: Date;
  /** The name of its host, if the cluster has several. */
  readonly host?: string;
  /** The connected networks, including the cluster's. */
  readonly networks: readonly string[];
  /** The mounts, excluding Rollcall's own volumes. */
  readonly mounts: readonly Mount[];
  /** Identifies a container together with its predecessors and successors. It is the ID of the first of them. */
  readonly slot: string;
  /** The IDs of the containers whose namespaces or volumes it uses. */
  readonly peerIds?: readonly string[];
  /** One of those is gone, or the plan replaces it. */
  readonly losesPeer?: true;
  /** The ports that port holders publish for this balancer; absent if it publishes its ports itself. */
  readonly heldPorts?: readonly HostPort[];
  /** Those of them whose holder is not running; absent if there are none. */
  readonly closedPorts?: readonly HostPort[];
  /** It was created as a placeholder, but may have been started since. */
  readonly isPlaceholder?: true;
  readonly finishing?: Finishing;
  /** It has done its work. Only a plan's observation sets this. */
  readonly isFinished?: true;
  /** The container is unmanaged: Rollcall did not start it and does not change it. */
  readonly isByHand?: true;
  /** Set if Docker Compose created the container. */
  readonly compose?: ComposeOrigin;
}

/** Docker's default host name is this many characters of the container ID. */
const HOSTNAME_LENGTH = 12;

/** Returns the node name, or the container name if the node is only named after the container ID. */
export function displayName({ node, id, name }: Pick<FoundContainer, 'node' | 'id' | 'name'>): string {
  return node === id.slice(0, HOSTNAME_LENGTH) ? name : node;
}

/** Whether `scale` counts the container. Sidecars follow the user's containers instead. */
export function isScalable({ role, spec }: FoundContainer): boolean {
  return role === 'backend' && spec?.app === undefined;
}

/** Whether the container's processes exist. A crash-looping container is not live between two starts. */
export function isLive({ state }: FoundContainer): boolean {
  return state === 'running' || state === 'paused';
}

/** Whether the container only keeps a service's spec. Once started, it is an ordinary node. */
export function isPlaceholder({ isPlaceholder, state }: FoundContainer): boolean {
  return isPlaceholder === true && state === 'created';
}

/** Whether a balancer and its port holders are running. */
export function isOpen(balancer: FoundContainer): boolean {
  return isLive(balancer) && balancer.closedPorts === undefined;
}

export function liveBalancers(containers: readonly FoundContainer[]): FoundContainer[] {
  return containers.filter((each) => each.role === 'balancer' && isLive(each));
}

/** The container's name on the engine. */
export const containerName = (cluster: string, node: string) => `${cluster}-${node}`;

export function samePublished(one: Published | undefined, other: Published | undefined): boolean {
  const whole = (each: Published | undefined) => each && { ...each, statsBind: statsAddress(each) };
  return isDeepStrictEqual(whole(one), whole(other));
}

export function statsAddress({ bind, statsBind = bind }: Published): string {
  return statsBind;
}

/** Returns the host ports of a balancer. */
export function portsOf({ http, https, stats, tcp = {} }: Published): number[] {
  return [http, ...(https === undefined ? [] : [https]), stats, ...Object.values(tcp)];
}

/** CAs query this port for the DNS-01 challenge. */
export const DNS_PORT = 53;

/** The Compose project and service that a container belongs to. */
export interface ComposeOrigin {
  readonly project: string;
  readonly service: string;
  /** The directory of the Compose file, if Compose recorded it. */
  readonly directory: string | undefined;
  /** The hash of the service's definition in the Compose file. */
  readonly definition: string | undefined;
}

/** The time that the container itself needs to exit, in seconds. */
const STOP_RESERVE_SECONDS = 1;

/** Returns the container's stop timeout: the time to drain plus the time for its processes to exit. */
export function stopSeconds(env: Environment): number {
  const { drainSeconds, stopSeconds } = settings;
  const parts = [drainSeconds, stopSeconds].map(
    (each) => readValue(each, env[each.name] ?? '') ?? each.fallback,
  );
  return parts.reduce((sum, seconds) => sum + seconds, STOP_RESERVE_SECONDS);
}

/** As in Compose, the app has this long after its stop signal. A server gets that signal only after its drain. */
export function graceVariables(seconds: number, isWorker: boolean): Environment {
  const { drainSeconds, stopSeconds } = settings;
  return {
    [drainSeconds.name]: String(seconds),
    ...(!isWorker && seconds > stopSeconds.fallback && { [stopSeconds.name]: String(seconds) }),
  };
}
