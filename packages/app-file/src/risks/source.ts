/** The risks of working from the wrong place: another repository, an old commit, or other files. */
import { posix } from 'node:path';
import {
  type History,
  type Provenance,
  type Release,
  type Repository,
  type Risk,
  riskyChanges,
} from '@rollcall/deploy';
import type { Checkout } from '../source/checkout.ts';

/** Git also fails in a checkout that belongs to another user, which is common in CI containers. */
const NO_CHECKOUT = 'not a checkout that `git log` can read';

export type Ownership = 'own' | 'foreign' | 'unproven';

/** Decides whether an app belongs to the repository of a checkout. An app that no repository has deployed does. */
export async function readOwnership(
  checkout: Checkout | undefined,
  { app: { repository: owner }, releases }: Pick<History, 'app' | 'releases'>,
): Promise<Ownership> {
  const commits = releases.flatMap((each) => commitOf(each) ?? []);
  if (!owner && commits.length === 0) return 'own';
  if (!checkout) return 'unproven';
  const known = await Promise.all(commits.map(async (each) => (await checkout.ancestry(each)) !== 'unknown'));
  // Earlier releases may be those of a repository that the app was taken from.
  if (owner) return compareRepositories(owner, checkout.repository, known[0] === true);
  // Rollcall 0.1 recorded only commits.
  return known.includes(true) ? 'own' : 'unproven';
}

/** @param hasCommit the other repository has the commit that was deployed last */
function compareRepositories(owner: Repository, other: Repository, hasCommit: boolean): Ownership {
  const hosted = [owner, other].filter(({ location }) => !posix.isAbsolute(location)).length;
  const hasRoots = owner.roots.length > 0 && other.roots.length > 0;
  const isRelated = hasCommit || owner.roots.some((root) => other.roots.includes(root));
  if (hosted === 2 && owner.location === other.location) return 'own';
  if (hasRoots && !isRelated) return 'foreign';
  // The host may be an alias from ~/.ssh/config, or a mirror.
  if (withoutHost(owner) === withoutHost(other)) return 'own';
  // A renamed repository has the commit, but so does a copy. Clones of a starter template share only its history.
  if (hosted === 2) return hasCommit ? 'unproven' : 'foreign';
  if (isRelated) return 'own';
  return hosted === 1 ? 'unproven' : 'foreign';
}

function withoutHost({ location }: Repository): string {
  return location.replace(/^[^/]*/, '');
}

function commitOf({ head, commit }: Release): string | undefined {
  return head?.id ?? commit?.replace(/\+$/, '');
}

export function takeoverRisk(
  app: string,
  owner: Repository | undefined,
  checkout: Checkout | undefined,
): Risk {
  const theirs = owner
    ? `the repository ${owner.location}`
    : 'a repository whose deployed commits are missing here';
  const ours = checkout?.repository.location ?? NO_CHECKOUT;
  const other = ours === owner?.location ? 'has another history' : `is ${ours}`;
  return { kind: 'takeover', text: `the app "${app}" belongs to ${theirs}, but this directory ${other}` };
}

/** @param running the last release that was deployed from a file */
export async function commitRisks(
  checkout: Checkout | undefined,
  running: Release | undefined,
): Promise<Risk[]> {
  const commit = running && commitOf(running);
  if (!running || commit === undefined) return [];
  const { number, author, head } = running;
  const release = `release ${number} (commit ${running.commit}${author ? `, by ${author}` : ''})`;
  if (!checkout)
    return riskyChanges([`this directory is ${NO_CHECKOUT}, so it may be older than ${release}`]);
  const ancestry = await checkout.ancestry(commit);
  if (ancestry === 'contains') return [];
  // A shallow clone lacks the commits in between, so only the dates can be compared.
  const isOlder = ancestry === 'behind' || (checkout.isShallow && checkout.head.time < (head?.time ?? 0));
  if (checkout.isShallow && !isOlder) return [];
  const relation = isOlder ? 'is older than' : 'does not contain';
  return riskyChanges([`this checkout ${relation} ${release}, so the deploy reverts its changes`]);
}

/** @param running the last release that was deployed from a file */
export function fileRisks({ files = [] }: Provenance, running: Release | undefined): Risk[] {
  const before = running?.files ?? [];
  const [old, now] = [before, files].map((each) => each.map(({ path }) => path).join(', '));
  const overrides = files.filter(
    ({ path, untracked }) =>
      untracked &&
      /compose\.override\.ya?ml$/.test(path) &&
      !before.some((each) => each.untracked === untracked),
  );
  return riskyChanges([
    ...(old && old !== now
      ? [`this deploy reads ${now}, but release ${running?.number} was deployed from ${old}`]
      : []),
    ...overrides.map(({ path }) => `the settings in ${path} are deployed, although that file is not in Git`),
  ]);
}
