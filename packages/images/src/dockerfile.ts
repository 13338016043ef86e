/**
 * Returns the images in a Dockerfile's `FROM` lines, excluding its own stage names. The last one is the
 * parent of the final image.
 */
export function imagesNamedByFrom(dockerfile: string): string[] {
  const stages = new Map<string, string>();
  const images: string[] = [];
  for (const [, name = '', stage] of dockerfile.matchAll(fromLine)) {
    const image = stages.get(name.toLowerCase()) ?? name;
    images.push(image);
    if (stage) stages.set(stage.toLowerCase(), image);
  }
  return images.filter((image, index) => images.lastIndexOf(image) === index);
}

const fromLine = /^\s*FROM\s+(?:--\S+\s+)*(\S+)(?:\s+AS\s+(\S+))?\s*$/gim;
