/** Decides which layers to send, and in which parts. */

/** A part costs a few round trips, so small layers are sent together. */
const PART_BYTES = 8_000_000;

/**
 * Counts the layers of an image that an engine already has. An engine can reuse a layer only on the same parents.
 *
 * @param present the layers of each image on the engine
 */
export function countSharedLayers(
  layers: readonly string[],
  present: readonly (readonly string[])[],
): number {
  const shared = (other: readonly string[]) => {
    const firstDifferent = layers.findIndex((layer, index) => layer !== other[index]);
    return firstDifferent < 0 ? layers.length : firstDifferent;
  };
  return Math.max(0, ...present.map(shared));
}

/** The layers from `start` up to, but not including, `end`. */
export interface Part {
  readonly start: number;
  readonly end: number;
}

/**
 * Divides the missing layers into parts. The engine keeps each finished part, so an interrupted transfer resumes after
 * it. The last part completes the image, and is empty if only the configuration is missing.
 *
 * @param sizes the bytes of each layer
 */
export function planParts(sizes: readonly number[], shared: number): Part[] {
  const parts: Part[] = [];
  let start = shared;
  let bytes = 0;
  for (let end = shared + 1; end < sizes.length; end++) {
    bytes += sizes[end - 1] ?? 0;
    if (bytes < PART_BYTES) continue;
    parts.push({ start, end });
    start = end;
    bytes = 0;
  }
  return [...parts, { start, end: sizes.length }];
}
