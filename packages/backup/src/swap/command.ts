import { opendirSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { mountPointsBelow } from '../paths.ts';
import { shortage } from '../space.ts';
import { type SwapReport, type SwapRequest, swapRequest } from './protocol.ts';
import { apply, neededBytes, phaseOf, revert } from './swap.ts';
import { copyAccess, kindOf, run } from './trees.ts';

/** A failure is part of the report, because the engine restarts a swap that does not exit with 0, as after a reboot. */
export async function swapCommand(json = ''): Promise<SwapReport> {
  const request = v.parse(swapRequest, JSON.parse(json));
  const { kept, parts } = request;
  const error = await act(request).catch(({ message }: Error) => message);
  return {
    phase: phaseOf(request),
    error,
    parts: parts.map(({ live, staged }) => ({ live: contentOf(live), staged: contentOf(staged) })),
    hasKept: parts.some(({ name }) =>
      ['file', 'directory'].includes(contentOf(join(kept, 'replaced', name))),
    ),
  };
}

async function act({ action, checksSpace, ...swap }: SwapRequest): Promise<undefined> {
  if (checksSpace && swap.parts[0]) {
    const error = shortage(swap.parts[0].staged, await neededBytes(swap, run));
    if (error) throw error;
  }
  if (action === 'apply') await apply(swap, run);
  if (action === 'revert') await revert(swap, run);
  for (const part of swap.parts) {
    if (action === 'inspect' && kindOf(part.staged)) rejectMountPoints(part);
    // A database that does not start as root cannot take ownership of its directory.
    if (action === 'prepare' && kindOf(part.live) === 'directory')
      await copyAccess(part.live, part.staged, run);
  }
}

/** A mount point cannot be removed, so neither the swap nor its reversal would finish. */
function rejectMountPoints({ live, spared }: SwapRequest['parts'][number]): void {
  const mounted = mountPointsBelow(live).find(
    (path) => !spared.some((each) => `${path}/`.startsWith(`${live}/${each}/`)),
  );
  if (mounted) throw new Error(`${mounted} is another file system; give the service a separate mount for it`);
}

function contentOf(path: string): SwapReport['parts'][number]['live'] {
  const kind = kindOf(path);
  if (kind !== 'directory') return kind === 'file' ? kind : 'nothing';
  const directory = opendirSync(path);
  const first = directory.readSync();
  directory.closeSync();
  return first ? kind : 'empty directory';
}
