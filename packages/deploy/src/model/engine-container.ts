import type { ContainerState } from './container.ts';
import type { Mount } from './mounts.ts';

/** Any container on the engine. */
export interface EngineContainer {
  readonly id: string;
  readonly name: string;
  readonly imageId: string;
  /** The image name as it was given, or the image ID. */
  readonly image?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly state: ContainerState;
  readonly createdAt: Date;
  /** The name of its host, if the cluster has several. */
  readonly host?: string;
  /** The networks that it is connected to. */
  readonly networks: readonly string[];
  /** The host's TCP ports that are forwarded to it. */
  readonly published: readonly { readonly bind: string; readonly port: number }[];
  /** The mounts, excluding Rollcall's own volumes. */
  readonly mounts: readonly Mount[];
}
