import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { WORKSPACE } from '../places.ts';

/** Returns a command that installs Debian packages. A new salt invalidates the build cache. */
export function aptInstall(packages: readonly string[], salt = ''): string {
  const install = `DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends ${packages.join(' ')}`;
  return `: ${salt}; apt-get update && ${install} && rm -rf /var/lib/apt/lists/*`;
}

/** Returns the packages that rollcall/os installs. */
export async function packagesOfOs(): Promise<string[]> {
  const dockerfile = await readFile(join(WORKSPACE, 'images/os/Dockerfile'), 'utf8');
  const [, packages] = /install --yes (.*); \\$/m.exec(dockerfile) ?? [];
  if (packages === undefined) throw new Error('images/os/Dockerfile has no package list');
  return packages.split(' ');
}

/** A single Dockerfile that shares no layers above Debian. It copies Rollcall's files from `image`. */
export const flatDockerfile = (image: string, packages: readonly string[], salt?: string): string =>
  `FROM rollcall/debian:trixie
RUN ${aptInstall(packages, salt)}
COPY --from=${image} /opt/rollcall /opt/rollcall
COPY --from=${image} /init /init
ENTRYPOINT ["/init"]
`;
