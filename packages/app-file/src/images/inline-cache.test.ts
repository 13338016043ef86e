import fc from 'fast-check';
import { expect, it } from 'vitest';
import { completeInlineCache } from './inline-cache.ts';

const FIELD = 'moby.buildkit.cache.v0';

it('maps exactly the steps that produced the layers of an image, after any number of partly cached builds', () => {
  const property = fc.property(fc.array(fc.nat(3)), (firstChanges) => {
    let layers = ['', '', '', ''];
    let kept: string | undefined;
    for (const [build, first] of [0, ...firstChanges].entries()) {
      layers = layers.map((each, index) => (index < first ? each : `${build}.${index}`));
      const steps = layers.map((digest, layer) => ({
        digest,
        layers: layer < first ? [] : [{ layer }],
        inputs: layer > 0 ? [[{ link: layer - 1 }]] : [],
      }));
      const config = { rootfs: { diff_ids: layers }, [FIELD]: btoa(JSON.stringify(steps)) };
      const completed = completeInlineCache(Buffer.from(JSON.stringify(config)), kept);
      kept = completed.kept;
      const merged: typeof steps = JSON.parse(atob(JSON.parse(String(completed.config))[FIELD]));
      const mapped = merged.flatMap((step) =>
        step.layers.map(({ layer }) => [layer, step.digest, merged[step.inputs[0]?.[0]?.link ?? -1]?.digest]),
      );
      expect(mapped.sort()).toEqual(layers.map((digest, layer) => [layer, digest, layers[layer - 1]]));
      expect(JSON.parse(kept).length).toBeLessThanOrEqual(layers.length);
    }
  });
  fc.assert(property);
});
