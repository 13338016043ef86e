import type { Environment, Spec } from '../../model/container.ts';
import { isBelow, type Mount, overlaps } from '../../model/mounts.ts';

export interface Mounting {
  readonly mounts: readonly Mount[];
  readonly spec?: Spec | undefined;
}

/**
 * Selects the mounts that a database writes to. People rarely mark configuration, certificates and init scripts as
 * read-only. A scratch database needs those as they are, and a dump does not contain them. A wrong guess makes the
 * scratch database fail, because it gets every other mount read-only.
 *
 * @param image the paths of its VOLUME instructions, and its variables
 */
export function databaseMounts(
  { mounts, spec }: Mounting,
  image: { readonly volumes: readonly string[]; readonly variables: Environment },
): Mount[] {
  const words = [...(spec?.command ?? []), ...Object.values({ ...image.variables, ...spec?.env })].flatMap(
    (text) => text.split(/[\s='"]+/),
  );
  return mounts.filter(({ type, path, isWritable }) => {
    if (!isWritable) return false;
    // The image may not be known yet, and a data directory may also hold a configuration file.
    if (image.volumes.length === 0 && /\/data$|^\/var\/lib\/[^/.]+$/.test(path)) return true;
    if (image.volumes.some((each) => overlaps(each, path))) return true;
    const named = words.filter((word) => word === path || isBelow(word, path));
    if (/\/etc\/|initdb\.d|^\/run\/secrets/.test(path)) return false;
    if (named.some((word) => /\.(conf|cnf|ini|acl|crt|key|pem)$/.test(word))) return false;
    return (
      type === 'volume' || named.length > 0 || image.volumes.length === 0 || /^\/(var|run|tmp)\b/.test(path)
    );
  });
}
