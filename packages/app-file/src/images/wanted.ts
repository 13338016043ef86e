import { parseArchitecture } from '@rollcall/drivers';
import type { ImageSource } from '../file/app.ts';

export function imageName({ image, service }: ImageSource, cluster: string): string {
  return image ?? `${cluster}-${service}`;
}

/**
 * Completes the images of an app's services with their defaults.
 *
 * @param native the server's architecture
 * @returns `all`: those that are built
 */
export function wantedImages(sources: readonly ImageSource[], cluster: string, native: string) {
  const wanted = sources.map((source) => ({
    ...source,
    platform: source.platform || undefined,
    image: imageName(source, cluster),
    architecture: parseArchitecture(source.platform) ?? native,
  }));
  const all = wanted.flatMap((each) => (each.build ? [{ ...each, section: each.build }] : []));
  return { wanted, all };
}
