import type { ImageContent } from '@rollcall/deploy';

type Built = Pick<ImageContent, 'architecture'>;

/** Returns a warning if the architectures differ. It is not an error, because emulation can run such images. */
export function architectureWarning(
  name: string,
  image: Built,
  runtime: Built,
  engine: string,
): string | undefined {
  const consequence = 'Without emulation, it fails with "exec format error".';
  if (runtime.architecture !== engine) {
    return (
      `the Rollcall runtime is built for ${runtime.architecture}, but the engine runs on ${engine}. ${consequence} ` +
      `Load Rollcall's images for ${engine}, or remove them so that they are built again.`
    );
  }
  if (image.architecture === engine) return undefined;
  return (
    `${name} is built for ${image.architecture}, but the engine runs on ${engine}. ${consequence} ` +
    `Build or pull it with \`--platform linux/${engine}\`.`
  );
}
