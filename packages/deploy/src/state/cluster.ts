import type { Engine } from '../engine/engine.ts';
import type { FoundContainer } from '../model/container.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import { clusterContainers, plainContainers } from '../model/labels.ts';

/** A snapshot of a cluster on an engine. */
export interface Cluster {
  readonly name: string;
  readonly engine: Engine;
  /** An app file describes the cluster. */
  readonly hasAppFile?: boolean;
  /** The nodes of the cluster. */
  readonly containers: readonly FoundContainer[];
  /** All containers on the engine. */
  readonly all: readonly EngineContainer[];
}

/** Takes a new snapshot of a cluster, which may have no containers yet. */
export async function readCluster({ name, engine }: Pick<Cluster, 'name' | 'engine'>): Promise<Cluster> {
  const all = await engine.containers();
  return { name, engine, containers: clusterContainers(name, all), all };
}

/** The nodes of a cluster, followed by its plain containers. */
export function allContainers(cluster: Pick<Cluster, 'name' | 'containers' | 'all'>): FoundContainer[] {
  return [...cluster.containers, ...plainContainers(cluster)];
}
