/** What the CLI sends to the subcommand `swap`, and what that prints as its last line. */
import * as v from 'valibot';

const absolute = v.pipe(v.string(), v.startsWith('/'));

/** One mount of a service. */
const part = v.object({
  /** The relative path of its copy in the kept volume. */
  name: v.string(),
  live: absolute,
  staged: absolute,
  /** The relative paths that belong to another mount. */
  spared: v.array(v.string()),
  /** Only these relative paths are replaced, or removed if they are not staged. The whole mount is still kept. */
  only: v.optional(v.array(v.string())),
});

export const swapRequest = v.object({
  action: v.picklist(['prepare', 'inspect', 'apply', 'revert', 'status']),
  /** Fails if `apply` would lack space. A server may have an older image, which would reject this as an action. */
  checksSpace: v.optional(v.boolean()),
  /** The volume that keeps the old data. */
  kept: absolute,
  parts: v.array(part),
});

/** The live data is new in `replaced`, may be mixed in `replacing` and `reverting`, and is otherwise old. */
export const SWAP_PHASES = ['keeping', 'replacing', 'replaced', 'reverting', 'reverted'] as const;

const content = v.picklist(['nothing', 'file', 'empty directory', 'directory']);

export const swapReport = v.object({
  phase: v.picklist(SWAP_PHASES),
  error: v.optional(v.string()),
  /** In the order of the request. A socket or a device counts as nothing. */
  parts: v.array(v.object({ live: content, staged: content })),
  /** Whether the kept volume has any data. */
  hasKept: v.boolean(),
});

export type SwapRequest = v.InferOutput<typeof swapRequest>;
export type SwapReport = v.InferOutput<typeof swapReport>;
