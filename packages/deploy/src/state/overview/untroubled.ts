import { HEALTHY_FILE } from '@rollcall/handler';
import type { Engine } from '../../engine/engine.ts';
import type { FoundContainer } from '../../model/container.ts';
import { hasSchedule } from '../../model/schedule.ts';

/**
 * Whether a node is running and has nothing else to report, judging by the size of a
 * file instead of an exec. The status of all others has to be read, including nodes of earlier releases, whose file is
 * always empty, and those that keep it on a tmpfs.
 */
export async function isUntroubled(
  engine: Pick<Engine, 'fileSize'>,
  { id, role, state, spec }: FoundContainer,
): Promise<boolean> {
  if (role !== 'backend' || state !== 'running') return false;
  // Only the reader of its status can tell that a job is overdue.
  if (hasSchedule(spec)) return false;
  // A proxy may forbid this request. If the engine itself fails, reading the status reports that.
  return Boolean(await engine.fileSize(id, HEALTHY_FILE).catch(() => undefined));
}
