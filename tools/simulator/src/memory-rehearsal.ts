/** The programs of a rehearsal, and what the engine does for the containers that share with its guard. */

import { BACKUP_PROGRAM } from '@rollcall/deploy';
import type { MemoryContainer } from './host-state.ts';

const RESULTS: Record<string, object> = {
  guard: { summary: 'done' },
  observe: { tables: 1, droppedTables: [], droppedColumns: [], lostRows: [] },
};

/** The result of a program that runs until its stdin closes; undefined for any other. */
export function resultAtEnd({ desired }: MemoryContainer): object | undefined {
  const [program, subcommand = ''] = desired?.oneOff?.command ?? [];
  return program === BACKUP_PROGRAM ? RESULTS[subcommand] : undefined;
}

/** The ID of the container whose PID namespace or volumes another one uses. */
export function sharedWith(
  { desired }: Pick<MemoryContainer, 'desired'>,
  field: 'PidMode' | 'VolumesFrom',
): string | undefined {
  return /\w{64}/.exec(String(desired?.spec.extras?.hostConfig?.[field]))?.[0];
}

export const isSweeper = ({ desired }: MemoryContainer) => desired?.node.startsWith('sweeper-') ?? false;
