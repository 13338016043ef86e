/**
 * Replaces the contents of several mounts, all or none. The journal is the name of the directory that holds the old
 * data, so it changes atomically, even on a full disk. Each phase is idempotent.
 *
 *     keeping ─► replacing ─► replaced
 *                    └─► reverting ◄─┘ ─► reverted
 */
import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { SWAP_PHASES, type SwapRequest } from './protocol.ts';
import { bytesOf, clear, copy, kindOf, type Run } from './trees.ts';

type Phase = (typeof SWAP_PHASES)[number];
type Swap = Omit<SwapRequest, 'action'>;

export function phaseOf({ kept }: Swap): Phase {
  return SWAP_PHASES.find((phase) => kindOf(join(kept, phase))) ?? 'keeping';
}

/** The most that `apply` adds to the disk of the volumes, which has the staged and the kept data. */
export async function neededBytes({ parts }: Swap, run: Run): Promise<number> {
  let kept = 0;
  let growth = 0;
  for (const { live, staged, spared, only } of parts) {
    const old = await bytesOf(live, spared, run);
    kept += old;
    if (statSync(live, { throwIfNoEntry: false })?.dev === statSync(staged).dev)
      growth += (await bytesOf(staged, spared, run)) - (only ? 0 : old);
  }
  return kept + Math.max(growth, 0);
}

/** Starts or continues the swap. After an error, it puts the old data back. */
export async function apply(swap: Swap, run: Run): Promise<void> {
  if (phaseOf(swap) === 'reverting') return await revert(swap, run);
  try {
    if (phaseOf(swap) === 'keeping') await keep(swap, run);
    if (phaseOf(swap) !== 'replacing') return;
    await overwrite(swap.parts, run);
    await enter('replaced', swap, run);
  } catch (error) {
    await revert(swap, run);
    throw error;
  }
}

/** Puts the old data back, from any phase. */
export async function revert(swap: Swap, run: Run): Promise<void> {
  const phase = phaseOf(swap);
  if (phase === 'reverted') return;
  // The partial copy may be what has filled the disk.
  if (phase === 'keeping') return void (await run('rm', '-rf', join(swap.kept, phase)));
  if (phase !== 'reverting') await enter('reverting', swap, run);
  const parts = swap.parts.map((part) => ({
    ...part,
    only: undefined,
    staged: join(swap.kept, 'reverting', part.name),
  }));
  await overwrite(
    parts.filter(({ staged }) => kindOf(staged)),
    run,
  );
  await enter('reverted', swap, run);
}

async function keep(swap: Swap, run: Run): Promise<void> {
  const directory = join(swap.kept, 'keeping');
  await run('rm', '-rf', directory);
  for (const { name, live, spared } of swap.parts) {
    await run('mkdir', '-p', dirname(join(directory, name)));
    await copy(live, join(directory, name), spared, run);
  }
  // After a power failure, the swap continues from these files.
  await run('sync', '--file-system', directory, ...swap.parts.map(({ staged }) => staged));
  await enter('replacing', swap, run);
}

/** All mounts are cleared first, so that data fits on a disk on which it has fitted before. */
async function overwrite(parts: Swap['parts'], run: Run): Promise<void> {
  const trees = parts.flatMap(replacedTrees);
  for (const { live, spared, only } of trees)
    await (only && kindOf(live) !== 'directory' ? run('rm', '-f', live) : clear(live, spared, run));
  for (const { staged, live, spared, only } of trees)
    if (!only || kindOf(staged)) await copy(staged, live, spared, run);
  await run('sync', '--file-system', ...parts.map(({ live }) => live));
}

function replacedTrees(part: Swap['parts'][number]): Swap['parts'] {
  const below = (path: string) =>
    part.spared.flatMap((each) => (each.startsWith(`${path}/`) ? each.slice(path.length + 1) : []));
  return (
    part.only?.map((path) => ({
      ...part,
      live: join(part.live, path),
      staged: join(part.staged, path),
      spared: below(path),
    })) ?? [part]
  );
}

async function enter(phase: Phase, swap: Swap, run: Run): Promise<void> {
  await run('mv', '-T', join(swap.kept, phaseOf(swap)), join(swap.kept, phase));
  await run('sync', swap.kept);
}
