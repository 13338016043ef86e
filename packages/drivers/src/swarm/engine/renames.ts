/**
 * Docker cannot rename a container that runs on an overlay network (https://github.com/moby/moby/issues/42351). So the
 * new name is the label of a marker, which is a container that never starts.
 */
import type { EngineContainer } from '@rollcall/deploy';

export const NEW_NAME_LABEL = 'rollcall.new-name';

export const renameMarker = (id: string) => `rollcall.renamed.${id}`;

/** Maps the IDs of the renamed containers to their new names. */
export function newNames(all: readonly EngineContainer[]): Map<string, string> {
  const byMarker = new Map(all.map(({ name, labels }) => [name, labels[NEW_NAME_LABEL]]));
  return new Map(
    all.flatMap(({ id }) => {
      const name = byMarker.get(renameMarker(id));
      return name === undefined ? [] : [[id, name] as const];
    }),
  );
}
