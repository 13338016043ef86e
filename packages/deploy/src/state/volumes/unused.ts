import { displayName, type FoundContainer } from '../../model/container.ts';
import { shortId } from '../../model/kept-name.ts';
import { distinctVolumes, isAnonymous, type Mount } from '../../model/mounts.ts';
import type { Cluster } from '../cluster.ts';
import { mounting, readKeptContainers } from '../kept-containers.ts';

/** A volume that a command has left on the engine. */
export interface KeptVolume extends Mount {
  /** The nodes that had it mounted. */
  readonly nodes: readonly string[];
  /** The IDs of the kept containers that mount it. */
  readonly holders?: readonly string[];
}

/** The volumes that containers had before a command, and that none has after it. */
export function unusedVolumes(
  before: readonly FoundContainer[],
  after: readonly Pick<FoundContainer, 'mounts'>[],
): KeptVolume[] {
  const used = new Set(distinctVolumes(after).map(({ source }) => source));
  return distinctVolumes(before)
    .filter(({ source }) => !used.has(source))
    .map((volume) => ({
      ...volume,
      nodes: before
        .filter(({ mounts }) => mounts.some(({ source }) => source === volume.source))
        .map(displayName),
    }));
}

export async function withHolders(
  volumes: readonly KeptVolume[],
  cluster: Pick<Cluster, 'name' | 'engine'>,
): Promise<KeptVolume[]> {
  const kept = volumes.length > 0 ? await readKeptContainers(cluster) : [];
  return volumes.map((each) => ({ ...each, holders: mounting(kept, [each.source]).map(({ id }) => id) }));
}

/** The volumes that the user manages. */
export function externalVolumes(containers: readonly FoundContainer[]): string[] {
  return containers.flatMap(({ spec }) => spec?.extras?.externalVolumes ?? []);
}

/** Names the volumes, and how to reuse or delete them. Empty when there are none. */
export function keptVolumesText(volumes: readonly KeptVolume[]): string {
  if (volumes.length === 0) return '';
  const lines = volumes.map(({ source, path, nodes }) => `  ${source}  ${path} of ${nodes.join(', ')}\n`);
  const reuse = volumes.some(isAnonymous)
    ? 'To reuse an anonymous volume, mount it with `-v NAME:PATH`, or as an external volume in a Compose file. '
    : '';
  const holders = [...new Set(volumes.flatMap((each) => each.holders ?? []).map(shortId))].join(' ');
  const first =
    holders && `\`docker rm ${holders}\`, which deletes the files that these containers have kept, and then `;
  return `These volumes are kept:\n${lines.join('')}${reuse}To delete a volume, run ${first}\`docker volume rm NAME\`.\n`;
}
