import type { Docker } from '@rollcall/engine';

/** A dockerode method that is missing from its type declarations. */
interface WithGetImages {
  getImages(options: { names: readonly string[] }): Promise<NodeJS.ReadableStream>;
}

/**
 * Returns the size of the images' `docker save` archive in bytes. It measures the uncompressed layers, and
 * counts each shared layer once.
 */
export async function bytesOf(docker: Docker, images: readonly string[]): Promise<number> {
  const archive = await (docker as Docker & WithGetImages).getImages({ names: images });
  let total = 0;
  for await (const chunk of archive) total += chunk.length;
  return total;
}
