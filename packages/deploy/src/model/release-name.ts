/** The tags of the images that a cluster's releases use. */
import { createHash } from 'node:crypto';

/** Podman adds a registry to the name. */
const RELEASE_NAME = /^(?:localhost\/|docker\.io\/)?(rollcall-release\/[a-z0-9-]+):[0-9a-f]{12}$/;

/**
 * The tag is derived from the content, so it never moves to another image, and is the same on every engine.
 *
 * @param digest the image's content digest
 */
export function releaseName(cluster: string, digest: string): string {
  return `${repository(cluster)}:${digest.slice(0, 12)}`;
}

/** @param cluster undefined for any cluster */
export function isReleaseName(name: string, cluster?: string): boolean {
  const [, found] = RELEASE_NAME.exec(name) ?? [];
  return found !== undefined && (cluster === undefined || found === repository(cluster));
}

/** Shortens a release name to its digest, for messages. Other names are unchanged. */
export function shortImage(name: string): string {
  return isReleaseName(name) ? name.slice(name.lastIndexOf(':') + 1) : name;
}

/** A repository name allows neither capitals nor all the punctuation of a cluster name. */
function repository(cluster: string): string {
  if (/^[a-z0-9][a-z0-9-]*$/.test(cluster) && !cluster.endsWith('-')) return `rollcall-release/${cluster}`;
  const hash = createHash('sha256').update(cluster).digest('hex').slice(0, 6);
  return `rollcall-release/${cluster.toLowerCase().replace(/[^a-z0-9]/g, '-')}-${hash}`;
}
