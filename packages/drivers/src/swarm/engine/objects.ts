/** The objects of the Engine API's Swarm endpoints, as far as Rollcall uses them. */

export const NS_PER_SECOND = 1e9;

type Labels = Readonly<Record<string, string>>;

export interface SecretReference {
  readonly SecretID: string;
  readonly SecretName: string;
  readonly File: { readonly Name: string; readonly UID: string; readonly GID: string; readonly Mode: number };
}

export interface TaskTemplate {
  readonly ContainerSpec: {
    readonly Image: string;
    readonly Labels?: Labels;
    readonly Args?: readonly string[];
    readonly Mounts?: readonly { readonly Type: string; readonly Source?: string }[];
    readonly Env?: readonly string[];
    readonly Healthcheck?: { readonly Test: readonly string[]; readonly Timeout?: number };
    readonly Secrets?: readonly SecretReference[];
    /** In nanoseconds. */
    readonly StopGracePeriod?: number;
    readonly [option: string]: unknown;
  };
  readonly Placement?: { readonly Constraints?: readonly string[] };
  readonly [option: string]: unknown;
}

/** Times are in nanoseconds. */
export interface UpdateConfig {
  /** 0 updates all tasks at once. */
  readonly Parallelism: number;
  readonly Order: 'start-first' | 'stop-first';
  readonly FailureAction: 'rollback' | 'continue';
  readonly Delay?: number;
  readonly Monitor?: number;
}

export interface ServiceSpec {
  readonly Name: string;
  readonly Labels: Labels;
  readonly TaskTemplate: TaskTemplate;
  readonly Mode: {
    readonly Replicated?: { readonly Replicas: number };
    readonly Global?: object;
    readonly GlobalJob?: object;
  };
  readonly UpdateConfig?: UpdateConfig;
  readonly RollbackConfig?: UpdateConfig;
  readonly EndpointSpec?: { readonly Mode: 'dnsrr'; readonly Ports?: readonly object[] };
}

export interface Service {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly UpdatedAt: string;
  readonly Spec: ServiceSpec;
  readonly PreviousSpec?: ServiceSpec;
}

export interface Task {
  readonly ID: string;
  readonly ServiceID: string;
  /** Absent until the task is scheduled. */
  readonly NodeID?: string;
  /** Absent for a global service. */
  readonly Slot?: number;
  readonly CreatedAt: string;
  readonly Spec: TaskTemplate;
  readonly DesiredState: string;
  readonly Status: {
    readonly State: string;
    readonly Timestamp: string;
    readonly Err?: string;
    readonly ContainerStatus?: { readonly ContainerID?: string; readonly ExitCode?: number };
  };
  readonly NetworksAttachments?: readonly {
    readonly Network?: { readonly Spec: { readonly Name: string } };
    readonly Addresses?: readonly string[];
  }[];
}

export interface Node {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: { readonly Labels?: Labels; readonly Availability: string };
  /** Absent until the host has connected. */
  readonly Description?: {
    readonly Hostname?: string;
    readonly Platform?: { readonly Architecture?: string };
    readonly Engine?: { readonly EngineVersion?: string };
  };
  readonly Status: { readonly State: string; readonly Addr?: string };
  readonly ManagerStatus?: { readonly Addr: string };
}
