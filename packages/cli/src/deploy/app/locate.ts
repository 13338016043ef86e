import { DEFAULT_CLUSTER } from '../../model/defaults.ts';

export interface ClusterLocation {
  readonly name: string;
  /** The engine's address; undefined for the engine that `docker` uses. */
  readonly host: string | undefined;
}

export async function locateCluster(
  { cluster }: { readonly cluster: string | undefined; readonly files: readonly string[] },
  _session: { readonly directory?: string; readonly signal: AbortSignal },
): Promise<ClusterLocation> {
  return { name: cluster ?? DEFAULT_CLUSTER, host: undefined };
}
