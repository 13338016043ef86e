/** Checks whether the backups save an app's data. */

import { dataVolumes, hasSchedule, isBelow, isDump, plannedMounts } from '@rollcall/deploy';
import type { App, AppService } from '../file/app.ts';
import { at } from '../file/backup-problems.ts';
import { EXTENSION } from '../file/extension.ts';
import type { Problem } from '../file/problems.ts';
import type { PreparedImage } from '../images/images.ts';

/**
 * Finds the entries that would not save their service's data, and the data that no entry covers.
 *
 * @param app with its mounts placed on the server
 */
export function backupCoverage(
  { cluster: { backup }, services }: App,
  images: ReadonlyMap<string, PreparedImage>,
): { problems: Problem[]; notes: string[] } {
  if (!backup?.repository)
    return {
      problems: [],
      notes: backup ? [`backups are off, because ${EXTENSION}.backup.repository is empty.`] : [],
    };
  const { repository } = backup;
  const kinds = new Map(Object.entries(backup.services ?? {}).map(([name, { kind }]) => [name, kind]));
  const covered = services
    .filter(({ service }) => kinds.has(service))
    .flatMap(({ spec }) => Object.values(dataVolumes(spec)));
  const problems: Problem[] = [];
  const notes: string[] = [];
  for (const each of services) {
    const { service, spec, role } = each;
    const kind = kinds.get(service);
    const data = Object.entries(dataVolumes(spec));
    const anonymous = plannedMounts(
      { ...spec, image: '' },
      Object.keys(images.get(service)?.config?.Volumes ?? {}),
    )
      .filter(({ source }) => source === undefined)
      .map(({ path }) => path);
    if (kind === 'none') continue;
    if (kind === undefined) {
      const named = data.filter(
        ([, source]) => ![...covered, repository].some((other) => isBelow(`${source}/`, other)),
      );
      const paths = [...named.map(([path]) => path), ...(role === 'plain' ? anonymous : [])];
      if (paths.length > 0 && !spec.isJob)
        notes.push(
          `${service} has data at ${paths.join(', ')} that is not backed up. List it under ${EXTENSION}.backup.services, as \`${service}: none\` if that is intended.`,
        );
      continue;
    }
    const reason = isDump(kind) ? dumpProblem(each, kind === 'custom') : filesProblem(each, anonymous);
    if (reason) problems.push(at(['services', service], reason));
    else if (!isDump(kind) && anonymous.length > 0)
      notes.push(
        `the backup of ${service} omits its anonymous volume at ${anonymous.join(', ')}. Name it if it has data.`,
      );
    if (data.some(([, source]) => isBelow(`${repository}/`, source) || isBelow(source, repository)))
      problems.push(
        at(
          ['repository'],
          `overlaps the data of ${service}, which a restore replaces: choose another directory`,
        ),
      );
  }
  return { problems, notes };
}

function dumpProblem({ service, spec, count, role }: AppService, isCustom: boolean): string | undefined {
  if (count > 1 && role === 'plain')
    return `cannot dump ${count} replicas, which each have their own data: define a service for each`;
  if (isCustom) return undefined;
  if (spec.isJob || hasSchedule(spec)) return `must be the database's service, but ${service} is a job`;
  const isCutOff = spec.extras?.hostConfig?.['NetworkMode'] === 'none';
  return isCutOff
    ? `cannot connect to ${service}, which has no network: use an internal network instead`
    : undefined;
}

function filesProblem({ service, spec }: AppService, anonymous: readonly string[]): string | undefined {
  const paths = Object.keys(dataVolumes(spec));
  if (paths.length === 0)
    return `has nothing to back up, because ${service} writes to no named volume or host directory: mount one at ${anonymous.join(', ') || "its data's path"}`;
  // The file's own nested volumes, such as for node_modules, are excluded on purpose.
  const hidden = anonymous.find(
    (path) => !spec.volumes?.[path] && paths.some((outer) => isBelow(path, outer)),
  );
  return (
    hidden &&
    `would miss ${hidden}, where the image of ${service} has an anonymous volume: mount a named one there`
  );
}
