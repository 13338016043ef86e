/** Which inputs have produced which image. It lets any machine skip a build whose result the server has. */
import * as v from 'valibot';

const buildRecord = v.object({
  service: v.string(),
  /** The `releaseName` of the result. */
  image: v.string(),
  /** A digest; absent if the inputs are not fully known. */
  inputs: v.exactOptional(v.string()),
  /** The base images that the builder's engine had. */
  bases: v.array(v.object({ image: v.string(), architecture: v.string(), digest: v.string() })),
  /** Whether the cluster's engine was the builder. */
  isOnServer: v.boolean(),
  /** What the next build needs, apart from the image, to use that as its cache. */
  cache: v.exactOptional(v.string()),
});

export type BuildRecord = v.InferOutput<typeof buildRecord>;

/** A damaged file only causes builds. */
export function parseBuildRecords(text: string | undefined): BuildRecord[] {
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), v.array(buildRecord)), text);
  return parsed.success ? parsed.output : [];
}

/** The newest first. An earlier build stays while a release has its image, unless it was repeated. */
export function mergeBuildRecords(
  latest: readonly BuildRecord[],
  earlier: readonly BuildRecord[],
  released: readonly string[],
): BuildRecord[] {
  const isSuperseded = ({ service, inputs, image }: BuildRecord) =>
    latest.some((each) => each.service === service && (each.inputs === inputs || each.image === image));
  return [...latest, ...earlier.filter((each) => released.includes(each.image) && !isSuperseded(each))];
}
