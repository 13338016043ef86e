/** Recognizes the plain containers that have done their work. model/finishing.ts explains how they are started. */
import type { ContainerLife, Engine } from '../engine/engine.ts';
import type { FoundContainer } from '../model/container.ts';
import { restartPolicyOf } from '../model/extra-settings.ts';
import { all } from '../support/async.ts';

export function hasFinished({ finishing, spec }: FoundContainer, life: ContainerLife): boolean {
  if (life.state !== 'exited' || life.exitCode !== 0) return false;
  // Its policy changes when it turns out to be a server, or is retired.
  if (finishing === 'unwatched') return life.restartPolicy === restartPolicyOf(spec?.extras, finishing);
  return finishing === 'watched' || spec?.isJob === true;
}

/** The IDs of the containers, other than jobs, that no deploy has to start again. */
export async function finishedIds(
  containers: readonly FoundContainer[],
  engine: Engine,
): Promise<Set<string>> {
  // An unwatched container with a policy of its own may be a server that a reboot has stopped.
  const exited = containers.filter(
    ({ state, finishing, spec }) =>
      state === 'exited' && finishing && (finishing === 'watched' || !spec?.extras?.restartPolicy),
  );
  const ids = await all(exited, async (each) =>
    hasFinished(each, await engine.life(each.id)) ? each.id : [],
  );
  return new Set(ids.flat());
}

export function markFinished(
  containers: readonly FoundContainer[],
  ids: ReadonlySet<string>,
): FoundContainer[] {
  return containers.map((each) => (ids.has(each.id) ? { ...each, isFinished: true } : each));
}
