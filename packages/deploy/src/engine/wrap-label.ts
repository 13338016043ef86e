/** The label that records how a wrapped image was made. */
import * as v from 'valibot';
import type { ImageStore } from './image-store.ts';

/** Images that are built on a wrapped image inherit it. */
export const MADE_FROM = 'rollcall.wrapped';

export interface WrapLabel {
  /** The ID of the original image. */
  readonly finishedId: string;
  readonly runtimeId: string;
  readonly dockerfile: string;
  /** The name that the wrapped image was given. */
  readonly tag: string;
  /** The name of the original image. Version 0.1.0 did not record this field or the ones after it. */
  readonly source?: string;
  /** The content digest of the original image. */
  readonly content?: string;
  /** A digest of the content of everything that it was built from. */
  readonly inputs?: string;
  /** Set if `up` or `deploy` built the image. Such an image is removed when it is no longer needed. */
  readonly isAutomatic?: boolean;
  /** The build could only use the engine's runtime. Before version 0.2.0, it could take one from Docker Hub. */
  readonly hasLocalRuntime?: boolean;
}

type Labels = Readonly<Record<string, string>> | null | undefined;

/** The label is an array, because version 0.1.0 reads its first four items by position. */
const schema = v.pipe(
  v.string(),
  v.parseJson(),
  v.tuple([
    v.string(),
    v.string(),
    v.string(),
    v.string(),
    v.optional(
      v.object({
        source: v.string(),
        content: v.string(),
        inputs: v.string(),
        isAutomatic: v.boolean(),
        hasLocalRuntime: v.exactOptional(v.boolean()),
      }),
    ),
  ]),
);

export function wrapLabels(label: Required<WrapLabel>): Record<string, string> {
  const { finishedId, runtimeId, dockerfile, tag, ...more } = label;
  return { [MADE_FROM]: JSON.stringify([finishedId, runtimeId, dockerfile, tag, more]) };
}

/** Returns undefined if the label is missing or invalid. */
export function parseWrapLabel(labels: Labels): WrapLabel | undefined {
  const parsed = v.safeParse(schema, labels?.[MADE_FROM]);
  if (!parsed.success) return undefined;
  const [finishedId, runtimeId, dockerfile, tag, more] = parsed.output;
  return { finishedId, runtimeId, dockerfile, tag, ...more };
}

/** The image that a wrap takes the runtime from. */
export function runtimeOf({ dockerfile }: Pick<WrapLabel, 'dockerfile'>): string {
  return /^FROM (\S+)/.exec(dockerfile)?.[1] ?? '';
}

/** Whether this exact image is the result of a wrap. An image built on top of one has additional steps. */
export async function isWrapped(
  store: Pick<ImageStore, 'imageHistory'>,
  id: string,
  labels: Labels,
): Promise<boolean> {
  const label = parseWrapLabel(labels);
  if (!label) return false;
  // Podman records the label as a step.
  const steps = (await store.imageHistory(id)).filter((step) => !step.includes(MADE_FROM));
  const isEntrypoint = (step: string) => /ENTRYPOINT.*\/opt\/rollcall\//.test(step);
  const position = label.dockerfile.trim().split('\n').reverse().findIndex(isEntrypoint);
  return position >= 0 && steps.findIndex(isEntrypoint) === position;
}
