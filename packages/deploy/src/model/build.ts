/** Identifies what one of Rollcall's images was built from. */
export interface Build {
  readonly version: string;
  /** The digest of the sources. Version 0.1.0 did not record it. */
  readonly sources?: string | undefined;
  /** The date of the commit in seconds since 1970, if it was built from a git repository. */
  readonly committedAt?: number | undefined;
}

/** Only the version counts if the wanted sources are unknown, as for a custom image in Rollcall's namespace. */
export function isCurrent(found: Build | undefined, wanted: Build): boolean {
  return (
    found?.version === wanted.version && (wanted.sources === undefined || found.sources === wanted.sources)
  );
}

/** Whether replacing `found` with `wanted` is known to be a downgrade. */
export function isNewer(found: Build | undefined, wanted: Build): boolean {
  if (!found || isCurrent(found, wanted)) return false;
  const order = compareVersions(found.version, wanted.version);
  return order === 0 ? (found.committedAt ?? 0) > (wanted.committedAt ?? Infinity) : order > 0;
}

/** A prerelease precedes its release: https://semver.org/#spec-item-11 */
function compareVersions(one: string, other: string): number {
  const parts = (version: string) => /^([\d.]+)(?:-([^+]+))?/.exec(version) ?? [];
  const [[, release = '', pre = ''], [, otherRelease = '', otherPre = '']] = [parts(one), parts(other)];
  const { compare } = new Intl.Collator('en', { numeric: true });
  return (
    compare(release, otherRelease) || Number(pre === '') - Number(otherPre === '') || compare(pre, otherPre)
  );
}

/** Such as `0.2.0+1f0c9a7e`. */
export function buildText({ version, sources }: Build): string {
  return sources === undefined ? version : `${version}+${sources.slice(0, 8)}`;
}
