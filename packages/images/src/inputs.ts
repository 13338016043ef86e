import { createHash } from 'node:crypto';
import type { ContextFile } from './files.ts';

/** The label that holds the hash of an image's inputs. The build is skipped if the hash is unchanged. */
export const inputsLabel = 'rollcall.inputs';

/** The label that holds a digest of the sources of an image and its ancestors. It is the same on every engine. */
export const sourcesLabel = 'rollcall.sources';

/**
 * @param parentIds the ids of the images that the Dockerfile's FROM lines name, as this engine has them
 * @returns 64 hex digits
 */
export function hashInputs(
  context: ReadonlyMap<string, ContextFile>,
  parentIds: readonly string[],
  labels: Readonly<Record<string, string>>,
): string {
  const files = [...context].sort(([a], [b]) => (a < b ? -1 : 1));
  const digests = files.map(([path, { content, mode }]) => [path, mode, sha256(content)]);
  return sha256(JSON.stringify([digests, parentIds, labels]));
}

function sha256(content: Buffer | string): string {
  return createHash('sha256').update(content).digest('hex');
}
