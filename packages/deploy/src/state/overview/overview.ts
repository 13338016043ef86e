import type { ComposeOrigin } from '../../model/container.ts';
import {
  type ContainerState,
  type FoundContainer,
  isPlaceholder,
  type Published,
  type Role,
} from '../../model/container.ts';
import { byNumber } from '../../model/names.ts';
import type { Text } from '../../support/message.ts';
import {
  type BalancerViews,
  balancerView,
  balancerViews,
  type ReadStatus,
  type Server,
  type Statuses,
} from '../node-status.ts';
import { type HostLine, hostLines, lacksHttpsHost } from './hosts.ts';
import {
  type RejectedRoute,
  rejectedRoutes,
  rejectedSettings,
  type ServiceLine,
  serviceLines,
  type UnpublishedPort,
  unpublishedPorts,
} from './services.ts';

export interface MachineLine {
  readonly name: string;
  readonly address: string;
  readonly engineVersion: string;
  /** A `new` host has joined since the last deploy. */
  readonly state: 'ready' | 'down' | 'unavailable' | 'new' | 'drained';
  /** It is the manager with the cluster's volumes and releases. */
  readonly isManager: boolean;
  readonly problems: readonly Text[];
}

/** A cluster's containers and how its balancers see them. `rollcall ps --json` prints this. */
export interface Overview {
  readonly cluster: string;
  readonly nodes: readonly NodeLine[];
  /** The containers that are not nodes, such as a database. Absent if there are none. */
  readonly plain?: readonly PlainLine[];
  /** The workers that were replaced or removed during a job. Absent if there are none. */
  readonly leaving?: readonly PlainLine[];
  /** Sorted by name. */
  readonly services: readonly ServiceLine[];
  /** Sorted by name. */
  readonly hosts: readonly HostLine[];
  /** HTTPS is enabled, but there is no host name to get a certificate for. */
  readonly lacksHttpsHost?: true;
  readonly refusedRoutes: readonly RejectedRoute[];
  /** The rejected service settings, with the reasons. */
  readonly refusedSettings: readonly string[];
  readonly unpublished: readonly UnpublishedPort[];
  /** Members that a balancer does not use, and why. */
  readonly refused: readonly { readonly by: string; readonly name: string; readonly reason: string }[];
  /** Absent for a cluster on one host. */
  readonly machines?: readonly MachineLine[];
  /** The problems that the nodes, the engine or the monitor report. */
  readonly problems: readonly {
    readonly node: string;
    /** The container's name, if several containers have this node name. */
    readonly container?: string;
    readonly problem: Text;
    /** Set if it is the monitor's. `node` is then its subject, which `problem` names. Times are in ISO 8601. */
    readonly alert?: {
      readonly kind: string;
      readonly since: string | null;
      readonly details: readonly Text[];
    };
  }[];
  /** When a restore of each backup last worked. Only `rollcall ps` sets it. */
  readonly restoreTests?: readonly RestoreTest[];
  /** The last success of each backup. Absent unless a monitor responds. */
  readonly backups?: readonly { readonly service: string; readonly succeededAt: string | null }[];
}

export interface NodeLine {
  readonly node: string;
  readonly role: Role;
  /** Null for balancers. */
  readonly service: string | null;
  /** Null for a member that has no container on this engine. */
  readonly container: ContainerLine | null;
  /** As the node reports it; null when it does not. */
  readonly phase: ReadStatus['phase'] | null;
  /** Its server at each running balancer, or null if there is none. Empty for balancers. */
  readonly seenBy: Readonly<Record<string, Omit<Server, 'node' | 'service' | 'boot'> | null>>;
}

export interface PlainLine {
  readonly node: string;
  readonly service: string;
  readonly container: ContainerLine;
}

export interface ContainerLine {
  readonly name: string;
  readonly id: string;
  readonly state: ContainerState;
  /** The name of its host, if the cluster has several. */
  readonly host?: string;
  /** Null while it runs. */
  readonly exitCode: number | null;
  /** How often the engine has restarted it since it was last started. Only `rollcall ps` sets it, unless it is 0. */
  readonly restarts?: number;
  readonly image: string;
  readonly imageId: string;
  /** ISO 8601. */
  readonly createdAt: string;
  readonly published: Published | null;
  /** The container that it is a sidecar of; null for all others. */
  readonly app: string | null;
  /** The container is unmanaged. */
  readonly isByHand?: true;
  /** Another container has the same node name. */
  readonly sharesNodeName?: true;
  /** The project and the service of Docker Compose that it belongs to. */
  readonly compose?: Pick<ComposeOrigin, 'project' | 'service'>;
  /** It is a placeholder, not a node: it keeps the spec of a service without nodes. */
  readonly isMemory?: true;
  /** The release in which its service last changed. */
  readonly release?: number;
}

/** The inputs of an overview. They are keyed by container ID, because unmanaged containers can share a node name. */
export interface Observations {
  readonly containers: readonly FoundContainer[];
  /** The exit codes of stopped containers. */
  readonly exitCodes: ReadonlyMap<string, number | undefined>;
  /** The containers that are running and have nothing else to report. */
  readonly untroubled?: ReadonlySet<string>;
  /** The statuses of the other running containers. */
  readonly statuses: ReadonlyMap<string, ReadStatus | undefined>;
  readonly problems: ReadonlyMap<string, Text | undefined>;
}

export function buildOverview(cluster: string, observed: Observations): Overview {
  const { containers, exitCodes, untroubled, statuses, problems } = observed;
  const shared = sharedNodeNames(containers);
  const balancers = containers.filter(({ role, id }) => role === 'balancer' && statuses.has(id));
  const balancerStatuses: Statuses = new Map(balancers.map(({ node, id }) => [node, statuses.get(id)]));
  const views = balancerViews(balancerStatuses);
  const own = containers.map((container): NodeLine => {
    const { id, node, role, service = null } = container;
    const namesakes = shared.has(node)
      ? containers.filter((each) => each.node === node && each.id !== id)
      : [];
    const otherInstances = namesakes.flatMap((each) => statuses.get(each.id)?.boot ?? []);
    return {
      node,
      role,
      service,
      container: {
        ...containerLine(container, exitCodes.get(id)),
        ...(shared.has(node) && { sharesNodeName: true as const }),
      },
      phase: untroubled?.has(id) ? 'running' : (statuses.get(id)?.phase ?? null),
      seenBy: role === 'balancer' ? {} : seenBy(node, views, otherInstances),
    };
  });
  return {
    cluster,
    nodes: [...own, ...nodesElsewhere(containers, balancerStatuses, views)],
    services: serviceLines(containers, views),
    hosts: hostLines(views),
    ...(lacksHttpsHost(balancers, views) && { lacksHttpsHost: true as const }),
    refusedRoutes: rejectedRoutes(views),
    refusedSettings: rejectedSettings(views),
    unpublished: unpublishedPorts(containers, views),
    refused: [...views].flatMap(([by, view]) => view?.refused.map((member) => ({ by, ...member })) ?? []),
    problems: containers.flatMap(({ id, node, name }) => {
      const view = balancerView(statuses.get(id));
      const known = [problems.get(id), view?.templateProblem, view?.https?.problem, view?.redirectProblem];
      const subject = { node, ...(shared.has(node) && { container: name }) };
      return [...new Set(known)].flatMap((problem) =>
        problem === undefined ? [] : [{ ...subject, problem }],
      );
    }),
  };
}

/** The node names that several containers have. */
export function sharedNodeNames(containers: readonly FoundContainer[]): Set<string> {
  const names = containers.map(({ node }) => node);
  return new Set(names.filter((name, index) => names.indexOf(name) !== index));
}

/** Nodes that the balancers know, and that have no container here. */
function nodesElsewhere(
  containers: readonly FoundContainer[],
  statuses: Statuses,
  views: BalancerViews,
): NodeLine[] {
  const known = new Set(containers.map(({ node }) => node));
  const servers = [...views].flatMap(([balancer, view]) => {
    // A leaving member usually had a container here that was just removed.
    const members = statuses.get(balancer)?.members ?? [];
    const leaving = members.filter(({ status }) => status === 'leaving' || status === 'left');
    return view?.servers.filter(({ node }) => !leaving.some(({ name }) => name === node)) ?? [];
  });
  const services = new Map(servers.map(({ node, service }) => [node, service]));
  return [...services]
    .filter(([node]) => !known.has(node))
    .sort(([one], [other]) => byNumber(one, other))
    .map(([node, service]) => ({
      node,
      role: 'backend',
      service,
      container: null,
      phase: null,
      seenBy: seenBy(node, views),
    }));
}

/** @param otherInstances the instance IDs of other containers with the same node name */
function seenBy(
  node: string,
  views: BalancerViews,
  otherInstances: readonly string[] = [],
): NodeLine['seenBy'] {
  return Object.fromEntries(
    [...views].map(([balancer, view]) => {
      const server = view?.servers.find((each) => each.node === node && !otherInstances.includes(each.boot));
      if (!server) return [balancer, null];
      const { state, up, inFlight, suspect } = server;
      return [balancer, { state, up, inFlight, suspect }];
    }),
  );
}

export function containerLine(container: FoundContainer, exitCode: number | undefined): ContainerLine {
  const { name, id, state, imageId, createdAt, spec, isByHand, compose, host } = container;
  return {
    name,
    id,
    state,
    ...(host !== undefined && { host }),
    exitCode: exitCode ?? null,
    image: spec?.image ?? imageId,
    imageId,
    createdAt: createdAt.toISOString(),
    published: spec?.published ?? null,
    app: spec?.app?.name ?? null,
    ...(spec?.release !== undefined && { release: spec.release }),
    ...(isByHand && { isByHand }),
    ...(compose && { compose: { project: compose.project, service: compose.service } }),
    ...(isPlaceholder(container) && { isMemory: true as const }),
  };
}

export interface RestoreTest {
  /** The service whose data is backed up. */
  readonly service: string;
  /** The service of its backup node. */
  readonly job: string;
  /** When a restore, or a test of one, last worked; in ISO 8601. */
  readonly passedAt: string | null;
  readonly summary: string | null;
  /** Why the last test failed, and the steps that repair it. */
  readonly failure: { readonly cause: string; readonly advice: readonly Text[] } | null;
}
