import type { Snapshot } from '@rollcall/backup';
import { timeText } from '@rollcall/schedule';

export function snapshotText({ id, time }: Snapshot): string {
  return `snapshot ${id.slice(0, 8)} of ${timeText(Date.parse(time))}`;
}
