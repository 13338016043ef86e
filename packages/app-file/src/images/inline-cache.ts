/**
 * BuildKit's inline cache maps build steps to an image's layers. It omits the layers that the build took from another
 * cache, so every second build would miss: https://github.com/moby/buildkit/issues/1981. The mappings of earlier images
 * are therefore kept, and added for the layers that the newest image shares with them.
 */
import * as v from 'valibot';

const FIELD = 'moby.buildkit.cache.v0';

/** A `layer` is an index into the image's layers, and a `link` one into the steps. */
const steps = v.array(
  v.looseObject({
    layers: v.optional(v.array(v.looseObject({ layer: v.number() })), []),
    chains: v.optional(v.array(v.looseObject({ layers: v.array(v.number()) })), []),
    inputs: v.optional(v.array(v.array(v.looseObject({ link: v.number() }))), []),
  }),
);
const mappings = v.array(v.object({ layers: v.array(v.string()), steps }));

/**
 * @param config an image's configuration as JSON
 * @param kept the result for the image before it
 */
export function completeInlineCache(
  config: Buffer,
  kept: string | undefined,
): { config: Buffer; kept: string } {
  const image = JSON.parse(config.toString('utf8'));
  const layers: string[] = image.rootfs.diff_ids ?? [];
  const own = parseList(steps, Buffer.from(String(image[FIELD]), 'base64').toString('utf8'));
  const covered = new Set<number>();
  const merged: typeof own = [];
  const useful: v.InferOutput<typeof mappings> = [];
  for (const mapping of [{ layers, steps: own }, ...parseList(mappings, kept)]) {
    const isShared = (last: number) =>
      mapping.layers.slice(0, last + 1).every((each, index) => each === layers[index]);
    const valid = mapping.steps.map((step) => ({
      ...step,
      layers: step.layers.filter(({ layer }) => isShared(layer)),
      chains: step.chains.filter((chain) => chain.layers.every(isShared)),
      inputs: step.inputs.map((links) => links.map((each) => ({ ...each, link: each.link + merged.length }))),
    }));
    const indexes = valid.flatMap((step) => [
      ...step.layers.map(({ layer }) => layer),
      ...step.chains.flatMap((chain) => chain.layers),
    ]);
    if (indexes.every((index) => covered.has(index))) continue;
    for (const index of indexes) covered.add(index);
    merged.push(...valid);
    useful.push(mapping);
  }
  const completed = { ...image, [FIELD]: Buffer.from(JSON.stringify(merged)).toString('base64') };
  return {
    config: merged.length > 0 ? Buffer.from(JSON.stringify(completed)) : config,
    kept: JSON.stringify(useful),
  };
}

/** An unknown format only costs cache hits. */
function parseList<Item>(schema: v.GenericSchema<unknown, Item[]>, text = ''): Item[] {
  try {
    return v.parse(schema, JSON.parse(text));
  } catch {
    return [];
  }
}
