import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Stage, withPackages } from '@rollcall/testkit';

/**
 * Brings the command `skopeo` of Debian 13, in a container: older releases lack options.
 *
 * @param docker the path of the docker command
 * @param directory the only one of this machine that skopeo sees
 * @param registry where it needs no certificate
 * @returns the directory to put on the PATH
 */
export async function bringSkopeo(
  stage: Stage,
  docker: string,
  directory: string,
  registry: string,
): Promise<string> {
  const image = await stage.image('skopeo', withPackages(['skopeo']));
  const configuration = join(directory, 'registries.conf');
  await writeFile(configuration, `[[registry]]\nlocation = "${registry}"\ninsecure = true\n`);
  const options = [
    '--rm --network host --user 0',
    ...Object.entries(stage.labels).map(([name, value]) => `--label '${name}=${value}'`),
    `--volume '${directory}:${directory}' --volume '${configuration}:/etc/containers/registries.conf:ro'`,
  ];
  const programs = join(directory, 'bin');
  const program = join(programs, 'skopeo');
  await mkdir(programs);
  await writeFile(program, `#!/bin/sh\nexec '${docker}' run ${options.join(' ')} ${image} skopeo "$@"\n`);
  await chmod(program, 0o755);
  return programs;
}
