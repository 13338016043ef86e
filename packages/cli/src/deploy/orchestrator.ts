import type { Cluster } from '../cluster/cluster.ts';
import type { Overview } from '../cluster/overview/overview.ts';
import type { SecretTexts } from '../cluster/secrets.ts';
import type { LogOptions } from '../engine/engine.ts';
import type { AttachedProcess, ExecOptions } from '../engine/processes.ts';
import type { DesiredContainer, FoundContainer } from '../model/container.ts';
import type { TemplateContainer } from '../model/nodes.ts';
import type { SwarmSettings } from '../model/swarm.ts';
import type { RolloutOptions } from './context.ts';
import type { ServiceKey } from './converge/target.ts';
import type { DrainResult } from './drain.ts';
import type { Job } from './one-off/job.ts';
import type { Pacing } from './reconcile/batches.ts';
import type { DesiredCluster } from './reconcile/plan.ts';

export interface ApplyOptions extends RolloutOptions {
  readonly isRollback?: boolean;
  /** The contents of the secrets on the command line. Other secrets are taken from the existing nodes. */
  readonly secrets?: SecretTexts | undefined;
  /** Also waits for the balancers and for those nodes of the desired services that needed no change. */
  readonly waitForAll?: boolean;
  /** The services that take their routes over from others later. Their nodes are ready without one. */
  readonly awaitingRoutes?: readonly string[];
}

export type RestartOptions = RolloutOptions & Pacing;

export type NodeImage = Pick<DesiredContainer, 'spec' | 'imageId'>;

/** What only a cluster on several hosts needs. */
export interface SwarmOperations {
  managerName(): Promise<string | undefined>;
  /** The names of the hosts that have joined the Swarm since the last deploy. */
  newHosts(): Promise<string[]>;
  /** Why the nodes of a service stay on the manager; undefined if they are spread over the hosts. */
  whyPinned(nodes: NodeImage): Promise<string | undefined>;
  /** Creates the cluster's network, stores its settings, and adds the new hosts. */
  prepare(settings: SwarmSettings, options: RolloutOptions): Promise<void>;
  /** Brings images to every host that may run them, so that a failure there changes nothing. */
  deliverImages(images: readonly NodeImage[]): Promise<void>;
  /** Evens out the nodes over the hosts, and removes unused images and secrets. */
  settle(options: RolloutOptions): Promise<void>;
  setHostDrained(name: string, isDrained: boolean, options: RolloutOptions): Promise<void>;
  /** Removes the services with their images and volumes, and releases the hosts. */
  removeTasks(keepsCertificates: boolean): Promise<void>;
  /** The ACME account and the local CA derive from the HTTPS secret, so it is kept along with the certificates. */
  removeKeys(keepsCertificates: boolean): Promise<void>;
}

/**
 * Runs the nodes of one cluster. Commands state what they want through this interface and leave open how containers
 * are created, placed and replaced. All methods throw `CliError`.
 */
export interface Orchestrator {
  /** Undefined for a cluster on one host. */
  readonly swarm: SwarmOperations | undefined;
  /** Reads the nodes that Rollcall manages. A cluster that does not exist has none. */
  read(): Promise<Cluster>;
  /**
   * Changes the cluster to the desired state, and rolls a failed replacement back. It is idempotent.
   *
   * @param current the state from which `desired` was derived
   * @returns whether any node had to change
   */
  apply(desired: DesiredCluster, current: Cluster, options: ApplyOptions): Promise<boolean>;
  /**
   * Runs a command in a one-off container and prints its output. An interruption leaves the job running, for
   * `finishJobs`. The cluster's network must exist.
   *
   * @returns the command's exit code
   */
  runJob(job: Job, current: Cluster, options: RolloutOptions): Promise<number>;
  /** Waits for the jobs of interrupted commands, so that no change stops a database in the middle of a migration. */
  finishJobs(current: Cluster): Promise<void>;
  /** Starts a command in a one-off container with the image and spec of `template`, which is removed afterwards. */
  run(template: TemplateContainer, options: ExecOptions, current: Cluster): Promise<AttachedProcess>;
  /** Starts a command in a running container. */
  exec(container: FoundContainer, options: ExecOptions): Promise<AttachedProcess>;
  /** Restarts containers with their images and specs, and rolls a failed replacement back. */
  restart(targets: readonly FoundContainer[], current: Cluster, options: RestartOptions): Promise<void>;
  /** Drains and removes the containers of a service, and releases its routes. Its volumes are kept. */
  removeService(service: ServiceKey, why: string): Promise<void>;
  /** Reports all nodes, including unmanaged ones, and how the balancers see them. */
  status(current?: Cluster): Promise<Overview>;
  /** Takes a node out of rotation and waits for its requests in flight. */
  drain(node: FoundContainer): Promise<DrainResult>;
  /** Puts a drained node back into rotation and waits until it is ready. */
  undrain(node: FoundContainer, options: RolloutOptions): Promise<void>;
  logs(node: FoundContainer, options: LogOptions): AsyncIterable<string>;
}
