import { shortId } from '@rollcall/deploy';
import type { KeptContainer } from '@rollcall/deploy/internal';
import { timeText } from '@rollcall/schedule';
import { sizeText } from './snapshots-text.ts';
import { table } from './text.ts';

/** A kept container without its variables and secrets. `rollcall files --json` prints a list of these. */
export function keptLine({ id, node, service, release, keptAt, bytes }: KeptContainer) {
  return {
    id: shortId(id),
    node,
    service: service ?? null,
    release,
    replacedAt: keptAt.toISOString(),
    bytes: bytes ?? null,
  };
}

export function keptText(kept: readonly KeptContainer[]): string {
  const rows = kept.map(({ id, node, service = '-', release, keptAt, bytes }) => [
    shortId(id),
    service,
    node,
    String(release || '-'),
    timeText(keptAt.getTime()),
    bytes === undefined ? '-' : sizeText(bytes),
  ]);
  return table(['CONTAINER', 'SERVICE', 'NODE', 'RELEASE', 'REPLACED', 'SIZE'], rows);
}
