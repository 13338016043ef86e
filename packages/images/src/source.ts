import { imagesNamedByFrom } from './dockerfile.ts';
import type { ContextFile } from './files.ts';

/** The inputs of a Rollcall image, excluding its parent images. */
export interface ImageSource {
  /** `rollcall/<name>`, without `:latest`. */
  readonly tag: string;
  /** The build context, with its `Dockerfile`. */
  readonly context: ReadonlyMap<string, ContextFile>;
  /** The image's labels. Changing them triggers a rebuild. */
  readonly labels: Readonly<Record<string, string>>;
  /** The label for the source commit. Changing only this does not trigger a rebuild. */
  readonly revision: Readonly<Record<string, string>>;
}

/**
 * Returns the images in the `FROM` lines of a source's Dockerfile. The last one is the image's direct parent.
 */
export function parentsOf({ context }: Pick<ImageSource, 'context'>): string[] {
  return imagesNamedByFrom(String(context.get('Dockerfile')?.content ?? ''));
}

export function isOurs(image: string): boolean {
  return image.startsWith('rollcall/');
}

/**
 * Whether this is the Debian base image, which is pulled or bootstrapped rather than built from a Dockerfile.
 */
export function isDebian(image: string): boolean {
  return image.startsWith('rollcall/debian:');
}
