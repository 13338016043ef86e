import type { LogOptions } from '../engine/engine.ts';
import type { AttachedProcess, ExecOptions } from '../engine/processes.ts';
import type { StepContext } from '../execute/step-context.ts';
import type { DesiredContainer, FoundContainer, Spec } from '../model/container.ts';
import type { TemplateContainer } from '../model/nodes.ts';
import type { Cluster } from '../state/cluster.ts';
import type { DeployContext } from '../state/context.ts';
import type { Overview } from '../state/overview/overview.ts';
import type { DesiredApp } from './desired.ts';
import type { Scheduler } from './scheduler.ts';

/** Connects one cluster to the kind of engine that it runs on. All methods throw `CliError`. */
export interface Driver {
  /** Undefined for a cluster on one host. */
  readonly hosts?: Hosts;
  /** Reads the nodes that Rollcall manages. A cluster that does not exist has none. */
  read(): Promise<Cluster>;
  /** Reports all nodes, including unmanaged ones, and how the balancers see them. */
  status(current?: Cluster): Promise<Overview>;
  /** Pulls the image of a spec if necessary, and adds the runtime for a node. @returns the ID to run */
  imageFor(container: Pick<DesiredContainer, 'role' | 'spec'>): Promise<string>;
  /** Observes what the engine places by itself. A driver for one host has no scheduler. */
  scheduler?(desired: DesiredApp, context: DeployContext): Promise<Scheduler>;
  /** Starts a command in a one-off container with the image and spec of `template`, which is removed afterwards. */
  run(template: TemplateContainer, options: ExecOptions, current: Cluster): Promise<AttachedProcess>;
  /** Starts a command in a running container. */
  exec(container: FoundContainer, options: ExecOptions): Promise<AttachedProcess>;
  logs(node: FoundContainer, options: LogOptions): AsyncIterable<string>;
}

export interface DriverContext extends DeployContext {
  readonly driver: Driver;
}

export interface Hosts {
  /** Completes "the cluster runs on". */
  readonly title: string;
  /** The name of the host that the CLI is connected to. */
  primary(): Promise<string | undefined>;
  /** The names of the hosts that should be serving the cluster, including those that are down. */
  inService(): Promise<string[]>;
}

/** What a driver for several hosts requires of an app file. It publishes the ports on all addresses. */
export interface MultiHostRules {
  /** Maps keys of x-rollcall to what is wrong with them. */
  keyProblems(keys: {
    readonly bind?: string | undefined;
    readonly balancers?: number | undefined;
  }): Record<string, string>;
  nameProblem(service: string, others: readonly string[]): string | undefined;
  secretProblem(spec: Spec, bytes: number): string | undefined;
}

export function imageResolver(driver: Driver): StepContext['imageOf'] {
  const images = new Map<Spec, Promise<string>>();
  return async ({ role, spec, imageId }) => {
    if (imageId) return imageId;
    const image = images.get(spec) ?? driver.imageFor({ role, spec });
    images.set(spec, image);
    return await image;
  };
}
