/**
 * Removes the build cache of a wrap. It would keep the runtime's copy and the app's layers on disk after their images are
 * removed, and no later version can use it. The user's own build cache stays.
 */
import type { Docker } from '@rollcall/docker';
import * as v from 'valibot';
import { callApi } from './call-api.ts';

const record = v.object({
  ID: v.string(),
  Description: v.optional(v.string(), ''),
  Size: v.number(),
  CreatedAt: v.string(),
  /** API versions before 1.42 use this field instead of `Parents`. */
  Parent: v.nullish(v.string()),
  Parents: v.nullish(v.array(v.string())),
  /** Docker 23 to 28 send the key with this space. */
  ' Parents': v.nullish(v.array(v.string())),
});
const diskUsage = v.object({ BuildCache: v.nullish(v.array(record), []) });

export type CacheRecord = v.InferOutput<typeof record>;

export interface WrapBuild {
  /** The start of the build, according to the engine's clock. */
  readonly startedAt: Date;
  /** The size of the runtime's image in bytes. */
  readonly runtimeSize: number;
}

/** @throws Error with the engine's message */
export async function pruneWrapCache(docker: Docker, build: WrapBuild): Promise<void> {
  const { BuildCache } = v.parse(
    diskUsage,
    await callApi(docker, 'GET', '/system/df', { type: 'build-cache' }),
  );
  const ids = recordsOfWrap(BuildCache, build);
  if (ids.length === 0) return;
  // The filter takes one regular expression. Without `all`, records that an image shares would stay.
  await callApi(docker, 'POST', '/build/prune', {
    all: true,
    filters: JSON.stringify({ id: [ids.join('|')] }),
  });
}

/** Returns the IDs of the new record that holds the runtime's copy, and of its new ancestors and descendants. */
export function recordsOfWrap(
  records: readonly CacheRecord[],
  { startedAt, runtimeSize }: WrapBuild,
): string[] {
  const created = records.filter(({ CreatedAt }) => new Date(CreatedAt) >= startedAt);
  const copies = created.filter(
    ({ Description, Size }) =>
      Description.endsWith('COPY --from=runtime /opt/ /opt/') ||
      // Docker 20.10 describes every COPY like this.
      (Description === 'fileop target' && Math.abs(Size - runtimeSize) < runtimeSize / 100),
  );
  const isParent = ({ ID }: CacheRecord, child: CacheRecord) =>
    [child.Parent, child.Parents, child[' Parents']].flat().includes(ID);
  const below = (child: CacheRecord): CacheRecord[] =>
    created.filter((each) => isParent(each, child)).flatMap((each) => [each, ...below(each)]);
  const above = (parent: CacheRecord): CacheRecord[] =>
    created.filter((each) => isParent(parent, each)).flatMap((each) => [each, ...above(each)]);
  return copies.flatMap((copy) => [...below(copy), copy, ...above(copy)]).map(({ ID }) => ID);
}
