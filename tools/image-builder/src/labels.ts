import type { ImageProject } from './image-project.ts';

/**
 * Returns the image's OCI labels: https://github.com/opencontainers/image-spec/blob/main/annotations.md
 * All are always set, because the image would otherwise inherit its parent's values.
 */
export function describingLabels({ tag, from, package: manifest }: ImageProject): Record<string, string> {
  return {
    'org.opencontainers.image.title': tag,
    'org.opencontainers.image.description': manifest.description,
    'org.opencontainers.image.version': manifest.version,
    'org.opencontainers.image.licenses': manifest.license,
    'org.opencontainers.image.base.name': from.at(-1) ?? 'scratch',
  };
}
