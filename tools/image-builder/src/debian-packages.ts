import { entriesOf, statusOf } from '@rollcall/docker';
import type { Engine } from '@rollcall/engine';
import type { PackageFound } from './spdx.ts';

/** dpkg's database, and the status files of packages that were added by `COPY --from` or with the runtime. */
const LISTS = ['/var/lib/dpkg/status', '/var/lib/dpkg/status.d', '/opt/rollcall/share/status.d'];

/**
 * The Debian packages in an image. Their licenses are texts, in the image's `/usr/share/doc/NAME/copyright` and
 * `/opt/rollcall/share`.
 */
export async function debianPackages({ docker }: Engine, image: string): Promise<PackageFound[]> {
  // The container is never started, because the image may have no program that can list files.
  const container = await docker.createContainer({ Image: image, Entrypoint: ['/absent'] });
  try {
    const lists = await Promise.all(
      LISTS.map(async (path) => {
        const archive = await container.getArchive({ path }).catch((error) => {
          if (statusOf(error) === 404) return undefined;
          throw error;
        });
        return archive ? await entriesOf(archive) : [];
      }),
    );
    const listed = lists.flat().map(({ content }) => content.toString('utf8'));
    const found = new Map(listed.flatMap(parseStatus).map((each) => [each.purl, each]));
    return [...found.values()];
  } finally {
    await container.remove({ force: true });
  }
}

/** Reads dpkg's status: paragraphs of fields, https://www.debian.org/doc/debian-policy/ch-controlfields.html */
function parseStatus(listed: string): PackageFound[] {
  return listed
    .split(/\n(?=Package: )/)
    .filter((paragraph) => /^Status: .* installed$/m.test(paragraph))
    .map((paragraph) => {
      const field = (key: string) => new RegExp(`^${key}: (.+)$`, 'm').exec(paragraph)?.[1] ?? '';
      const [name, version, architecture] = [field('Package'), field('Version'), field('Architecture')];
      const purl = `pkg:deb/debian/${name}@${encodeURIComponent(version)}?arch=${architecture}&distro=trixie`;
      return { name, version, purl };
    });
}
