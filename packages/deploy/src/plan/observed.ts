import type { EngineNetwork } from '../engine/engine.ts';
import type { FoundContainer } from '../model/container.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import type { NameHolder } from '../model/name-holders.ts';
import type { Sharing } from '../state/gateway/sharing.ts';

/** Everything that `plan` knows about a cluster. */
export interface Observed {
  /** The nodes and plain containers. One that runs the same content as a desired image has that image's ID. */
  readonly containers: readonly FoundContainer[];
  /** Replaced workers that were still in a job. */
  readonly leaving: readonly FoundContainer[];
  /** The cluster's name. */
  readonly cluster: string;
  /** All containers and networks of the engine. */
  readonly all: readonly EngineContainer[];
  readonly networks: readonly EngineNetwork[];
  readonly missingVolumes: readonly string[];
  /** The jobs whose last run did not succeed. */
  readonly failedJobs: ReadonlySet<string>;
  /** The running nodes that serve no requests, in services that are being scaled down. */
  readonly unavailable: ReadonlySet<string>;
  /** The workers that an interrupted replacement has left in their last job. The engine may be stopping them. */
  readonly finishing: ReadonlySet<string>;
  /** A stand-in is the only one that serves the ports of the first balancer. */
  readonly isStoodIn: boolean;
  /** The first balancer's next image supports port holders. */
  readonly usesHolders: boolean;
  readonly nameHolders: readonly NameHolder[];
  readonly sharing: Sharing;
  /** How long the last backup of each service took, in seconds. */
  readonly backupSeconds?: ReadonlyMap<string, number>;
}
