import type { Release } from '../deploy/releases/release.ts';
import { type Paint, table } from './text.ts';

/** A release without its variables and secrets. `rollcall releases --json` prints a list of these. */
export interface ReleaseLine extends Pick<Release, 'number' | 'createdAt' | 'changes'> {
  readonly commit: string | null;
  readonly isCurrent: boolean;
}

export function releaseLine(release: Release, current: Release | undefined): ReleaseLine {
  const { number, createdAt, commit = null, changes } = release;
  return { number, createdAt, commit, changes, isCurrent: release === current };
}

export function releasesText(releases: readonly ReleaseLine[], paint: Paint): string {
  const rows = releases.flatMap(
    ({ number, createdAt, commit, changes: [first = '-', ...more], isCurrent }) => [
      [
        isCurrent ? paint('green', `${number} (current)`) : String(number),
        `${createdAt.slice(0, 19).replace('T', ' ')} UTC`,
        commit ?? '-',
        first,
      ],
      ...more.map((change) => ['', '', '', change]),
    ],
  );
  return table(['RELEASE', 'DEPLOYED', 'COMMIT', 'CHANGES'], rows);
}
