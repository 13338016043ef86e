import type { Release } from '@rollcall/deploy';
import { timeText } from '@rollcall/schedule';
import { type Paint, table } from './text.ts';

/** A release without its variables and secrets. `rollcall releases --json` prints a list of these. */
export interface ReleaseLine extends Pick<Release, 'number' | 'createdAt' | 'changes'> {
  readonly commit: string | null;
  readonly author: string | null;
  /** The Compose files; empty if the release was not deployed from any. */
  readonly files: readonly { readonly path: string; readonly isUntracked: boolean }[];
  readonly isCurrent: boolean;
}

export function releaseLine(release: Release, current: Release | undefined): ReleaseLine {
  const { number, createdAt, commit = null, author = null, changes } = release;
  const files = (release.files ?? []).map(({ path, untracked }) => ({
    path,
    isUntracked: untracked !== undefined,
  }));
  return { number, createdAt, commit, author, files, changes, isCurrent: release === current };
}

export function releasesText(releases: readonly ReleaseLine[], paint: Paint): string {
  const rows = releases.flatMap((release) => {
    const {
      number,
      createdAt,
      commit,
      changes: [first = '-', ...more],
      isCurrent,
    } = release;
    return [
      [
        isCurrent ? paint('green', `${number} (current)`) : String(number),
        timeText(Date.parse(createdAt)),
        commit ?? '-',
        first,
      ],
      ...[...more, ...provenanceLines(release, paint)].map((line) => ['', '', '', line]),
    ];
  });
  return table(['RELEASE', 'DEPLOYED', 'COMMIT', 'CHANGES'], rows);
}

function provenanceLines({ author, files }: ReleaseLine, paint: Paint): string[] {
  const names = files
    .map(({ path, isUntracked }) => `${path}${isUntracked ? ' (not in Git)' : ''}`)
    .join(', ');
  return author === null ? [] : [paint('gray', `by ${author}${names && `, from ${names}`}`)];
}
