import type { EngineNetwork } from '../engine/engine.ts';
import type { VolumeDefinition } from '../engine/volume-store.ts';
import type { Change } from '../execute/change.ts';
import type { StepContext } from '../execute/step-context.ts';
import type { Step } from '../execute/steps.ts';
import type { VolumeReport } from '../execute/teardown.ts';
import type { DesiredContainer, FoundContainer } from '../model/container.ts';
import type { Copy, DataPath } from '../model/copies.ts';
import type { CliError } from '../model/errors.ts';
import type { Cluster } from '../state/cluster.ts';
import type { History } from '../state/releases/history.ts';
import type { SecretTexts } from '../state/secrets.ts';
import type { ServiceKey, Strategy, Workload } from '../state/workload.ts';
import type { Progress } from '../support/progress.ts';
import type { Placement } from './scheduler.ts';
import type { DesiredTraffic } from './traffic.ts';

/** What a command wants the cluster to be. Whatever it omits stays as it is. */
export interface DesiredApp {
  readonly workloads?: readonly Workload[];
  /** The services to remove. Their volumes are kept. */
  readonly obsolete?: readonly ServiceKey[];
  /** All balancers; any other is removed. */
  readonly balancers?: readonly DesiredContainer[] | undefined;
  /** Running sidecars are replaced if they differ from these. */
  readonly sidecars?: readonly DesiredContainer[];
  /** Containers to replace by copies of themselves. */
  readonly restart?: {
    readonly containers: readonly FoundContainer[];
    /** These restart afterwards. */
    readonly dependents?: readonly FoundContainer[];
    readonly strategy: Strategy;
  };
  /**
   * Set if the workloads are a whole app, which changes in `depends_on` order. A rollback runs no `before-deploy`.
   * Otherwise, all workloads start together with the balancers.
   */
  readonly whole?: 'deploy' | 'rollback';
  /** The command reports on the whole app, so it fails if any service is down afterwards. */
  readonly coversApp?: boolean;
  /** One service gets another image. As in a whole deploy, a database is backed up first. */
  readonly deploysImage?: true;
  /** Neither takes a backup nor waits for one. */
  readonly skipsBackups?: boolean | undefined;
  /** Whether a backup precedes migrations and pulled images. By default, a migration only waits for a quick one. */
  readonly backsUpFirst?: boolean | undefined;
  /** Also waits for the balancers, and for those nodes of the workloads that need no change. */
  readonly awaitsAll?: boolean;
  /** Other secrets are taken from the existing containers. */
  readonly secrets?: SecretTexts | undefined;
  /** The named volumes that the workloads need. */
  readonly volumes?: readonly VolumeDefinition[];
  /** The files that the workloads mount. A rollback finds them on the engine. */
  readonly copies?: readonly Copy[];
  /** The paths that the workloads mount, and that the engine's host lacks. */
  readonly dataPaths?: readonly DataPath[];
  /** A recovery has read the repository, and must also work if that is full or read-only. */
  readonly isRecovery?: boolean;
  /** Fills volumes. These steps run once the volumes and networks exist, and before any container starts. */
  readonly provision?: readonly Step[];
  /** The services have name holders. `checkedPlan` sets this if the balancers support them. */
  readonly holdsNames?: true;
  /** The host names that move to this app from others on the server. */
  readonly takesHosts?: readonly string[] | undefined;
  /** The app of which this is a preview. Its host names may be below that app's wildcards. */
  readonly previewOf?: string | undefined;
  /** `checkedPlan` has turned HTTP/3 off, because another app has the port. */
  readonly losesHttp3?: true;
  readonly traffic?: DesiredTraffic;
  readonly drainedHost?: { readonly name: string; readonly isDrained: boolean };
  /** Plans a restore of data, which changes nothing else. */
  readonly restore?: (placement: Placement) => Step[];
  /** Removes the whole cluster, or the service in `obsolete`. */
  readonly teardown?: Teardown;
  /** The steps for containers that another program defines and creates, such as Compose. */
  readonly unmanaged?: readonly Step[];
  readonly record?: ReleaseRecord;
}

export interface Teardown {
  readonly cluster: Cluster;
  readonly history: History;
  readonly networks: readonly EngineNetwork[];
  /** Undefined for the whole cluster. */
  readonly service: string | undefined;
  readonly deletesVolumes: boolean;
  /** Receives each volume of the removed containers, even after a failure. */
  readonly report: VolumeReport;
}

/** Keeps the release history in step with the containers. */
export interface ReleaseRecord {
  /** Runs before the first change, or before `commit` if there is none. */
  begin(changes: readonly Change[]): Promise<void>;
  commit(context: StepContext): Promise<void>;
  /** Runs after a failed step has rolled itself back, to revert the steps before it. @returns the error to report */
  recover?(failure: Failure): Promise<CliError>;
}

export interface Failure {
  readonly error: CliError;
  /** Those of the plan that failed. */
  readonly changes: readonly Change[];
  readonly progress: Progress;
  /** Plans and executes another desired app. */
  apply(desired: DesiredApp, cluster: Cluster): Promise<void>;
}
