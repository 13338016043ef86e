import { createHash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * Writes an SBOM in the layout that `skopeo copy dir:DIRECTORY` pushes to a registry. The document is the
 * image's only layer, as cosign specifies: https://github.com/sigstore/cosign/blob/main/specs/SBOM_SPEC.md
 */
export async function writeForRegistry(directory: string, document: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  const write = async (mediaType: string, text: string) => {
    const content = Buffer.from(text);
    const digest = createHash('sha256').update(content).digest('hex');
    await writeFile(join(directory, digest), content);
    return { mediaType, digest: `sha256:${digest}`, size: content.length };
  };
  const layer = await write('text/spdx+json', document);
  const rootfs = { type: 'layers', diff_ids: [layer.digest] };
  const config = await write(
    'application/vnd.oci.image.config.v1+json',
    JSON.stringify({ architecture: '', os: '', config: {}, rootfs }),
  );
  const mediaType = 'application/vnd.oci.image.manifest.v1+json';
  await writeFile(
    join(directory, 'manifest.json'),
    JSON.stringify({ schemaVersion: 2, mediaType, config, layers: [layer] }),
  );
  await writeFile(join(directory, 'version'), 'Directory Transport Version: 1.1\n');
}
