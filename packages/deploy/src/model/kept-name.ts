/**
 * The tags that keep a cluster's images. The containerd image store deletes an image when its last tag moves to a new
 * build, even while containers run it.
 */

/** Podman adds a registry to the name. */
const KEPT = /^(?:localhost\/|docker\.io\/)?rollcall-kept\/([0-9a-f]{12}):(.+)$/;

export function shortId(imageId: string): string {
  return imageId.replace(/^sha256:/, '').slice(0, 12);
}

/** The cluster is the tag, because a repository name allows neither capitals nor all of its punctuation. */
export function keptName(cluster: string, imageId: string): string {
  return `rollcall-kept/${shortId(imageId)}:${cluster}`;
}

/** Undefined for any other name. */
export function parseKeptName(
  name: string,
): { readonly shortId: string; readonly cluster: string } | undefined {
  const [, id, cluster] = KEPT.exec(name) ?? [];
  return id === undefined || cluster === undefined ? undefined : { shortId: id, cluster };
}
