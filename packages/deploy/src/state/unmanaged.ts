/** Unmanaged nodes are those that `docker run` or Docker Compose started. */
import { STATUS_FILE, settings } from '@rollcall/handler';
import * as v from 'valibot';
import type { Engine } from '../engine/engine.ts';
import { parseComposeOrigin } from '../model/compose-origin.ts';
import { type FoundContainer, isLive } from '../model/container.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import { CLUSTER_LABEL } from '../model/labels.ts';
import { byNumber } from '../model/names.ts';
import { type Cluster, readCluster } from './cluster.ts';
import { clusterAbsent } from './lookup.ts';
import { readStatus } from './node-status.ts';

const backendStatus = v.fallback(v.object({ service: v.optional(v.string()) }), {});

/** Adds the unmanaged nodes in a cluster's network, whether or not they have joined. */
export async function withUnmanagedNodes(cluster: Cluster): Promise<Cluster> {
  return await new UnmanagedNodes(cluster.engine).addTo(cluster);
}

/** Adds the unmanaged nodes to a cluster, which must then have at least one node. @throws CliError `CLUSTER_ABSENT` */
export async function requireAnyNodes(managed: Cluster): Promise<Cluster> {
  const cluster = await withUnmanagedNodes(managed);
  if (cluster.containers.length > 0) return cluster;
  throw clusterAbsent(cluster);
}

/** Returns a function that reads a cluster with its unmanaged nodes, for polling. */
export function readerWithUnmanagedNodes(cluster: Pick<Cluster, 'name' | 'engine'>): () => Promise<Cluster> {
  const nodes = new UnmanagedNodes(cluster.engine);
  return async () => await nodes.addTo(await readCluster(cluster));
}

/** Selects the containers that may be unmanaged nodes: those in the cluster's network or Compose project. */
export function unmanagedCandidates({
  name,
  containers,
  all,
}: Pick<Cluster, 'name' | 'containers' | 'all'>): EngineContainer[] {
  const apps = new Set(containers.flatMap(({ spec }) => spec?.app?.name ?? []));
  // A Compose project with the same name is unrelated to a cluster that `rollcall up` created.
  const isComposed = ({ labels, networks }: EngineContainer) =>
    containers.length === 0 &&
    (parseComposeOrigin(labels)?.project === name || networks.includes(`${name}_default`));
  return all.filter(
    (each) =>
      each.labels[CLUSTER_LABEL] === undefined &&
      !apps.has(each.name) &&
      (each.networks.includes(name) || isComposed(each)),
  );
}

/** Finds unmanaged nodes repeatedly, and caches what does not change. */
class UnmanagedNodes {
  readonly #engine: Engine;
  /** Whether each image contains the Rollcall runtime, keyed by image ID. */
  readonly #images = new Map<string, Promise<boolean>>();
  /** The nodes that have reported their status, by container ID. */
  readonly #reported = new Map<string, FoundContainer>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  async addTo(cluster: Cluster): Promise<Cluster> {
    const found = await Promise.all(unmanagedCandidates(cluster).map((each) => this.#asNode(each)));
    const nodes = found.flatMap((each) => each ?? []).sort((a, b) => byNumber(a.name, b.name));
    return { ...cluster, containers: [...cluster.containers, ...nodes] };
  }

  /** Returns undefined for a container that is not a node or was just removed. */
  async #asNode(container: EngineContainer): Promise<FoundContainer | undefined> {
    const { id, name, image, imageId, labels, state, createdAt, networks, mounts } = container;
    const reported = this.#reported.get(id);
    if (reported) return { ...reported, name, state, networks };
    if (!(await this.#isNode(imageId))) return undefined;
    const creation = await this.#engine.creation(id);
    if (!creation) return undefined;
    const { hostname, env } = creation;
    const compose = parseComposeOrigin(labels);
    if (compose && (await this.#isCompletedJob(container))) return undefined;
    const silent: FoundContainer = {
      id,
      name,
      imageId,
      state,
      createdAt,
      networks,
      mounts,
      slot: id,
      role: 'backend',
      service: undefined,
      node: env[settings.node.name]?.trim() || hostname || name,
      spec: image === undefined ? undefined : { image, env },
      isByHand: true,
      ...(compose && { compose }),
    };
    const status = isLive(silent) ? await readStatus(this.#engine, silent) : undefined;
    if (!status) return silent;
    const { node, role, roleStatus } = status;
    const { service } = role === 'balancer' ? {} : v.parse(backendStatus, roleStatus);
    const found: FoundContainer = { ...silent, node, role: role === 'balancer' ? role : 'backend', service };
    if (found.role === 'balancer' || service !== undefined) this.#reported.set(id, found);
    return found;
  }

  /** A job, such as a migration, runs a command in the app's image instead of a node, and so never writes a status. */
  async #isCompletedJob({ id, state }: EngineContainer): Promise<boolean> {
    if (state !== 'exited' || (await this.#engine.readFile(id, STATUS_FILE)) !== undefined) return false;
    return (await this.#engine.life(id)).exitCode === 0;
  }

  #isNode(imageId: string): Promise<boolean> {
    const known = this.#images.get(imageId) ?? this.#engine.hasRuntime(imageId);
    this.#images.set(imageId, known);
    return known;
  }
}
