import { CliError } from '../../model/errors.ts';
import { allContainers, type Cluster } from '../cluster.ts';
import type { ContainerLine, Overview } from './overview.ts';

/** Maps container IDs to the engine's count, which its list of containers lacks. */
export async function readRestarts(cluster: Cluster): Promise<Map<string, number>> {
  const reading = allContainers(cluster).map(async ({ id }) => {
    // A deploy may have removed it since.
    const life = await cluster.engine
      .life(id)
      .catch((error: unknown) => (error instanceof CliError ? undefined : Promise.reject(error)));
    return [id, life?.restarts ?? 0] as const;
  });
  return new Map(await Promise.all(reading));
}

export function withRestarts(overview: Overview, counts: ReadonlyMap<string, number>): Overview {
  const counted = <Line extends { readonly container: ContainerLine | null }>(line: Line): Line => {
    const restarts = line.container && counts.get(line.container.id);
    return restarts ? { ...line, container: { ...line.container, restarts } } : line;
  };
  const { nodes, plain } = overview;
  return { ...overview, nodes: nodes.map(counted), ...(plain && { plain: plain.map(counted) }) };
}
