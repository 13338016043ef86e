import { displayName, type FoundContainer } from '../../model/container.ts';
import { distinctVolumes, isAnonymous, type Mount } from '../../model/mounts.ts';

/** A volume that a command has left on the engine. */
export interface KeptVolume extends Mount {
  /** The nodes that had it mounted. */
  readonly nodes: readonly string[];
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
  return `These volumes are kept:\n${lines.join('')}${reuse}To delete a volume, run \`docker volume rm NAME\`.\n`;
}
