import { createHash } from 'node:crypto';
import { posix, relative } from 'node:path';
import type { Provenance, ReleasedFile } from '@rollcall/deploy';
import { thisProcess } from '@rollcall/drivers';
import type { Project } from '../file/project.ts';
import type { Checkout } from '../source/checkout.ts';

/** Describes who deploys a project, and from which commit and files. */
export async function readProvenance(
  project: Pick<Project, 'files' | 'directory'>,
  checkout: Checkout | undefined,
): Promise<Provenance> {
  const described = project.files.map(async ({ path, text }): Promise<ReleasedFile> => {
    const inProject = relative(project.directory, path);
    const file = { path: posix.join(checkout?.prefix ?? '', inProject) };
    if (!checkout || (await checkout.tracks(inProject))) return file;
    return { ...file, untracked: createHash('sha256').update(text).digest('hex') };
  });
  const files = await Promise.all(described);
  if (!checkout) return { author: deployer(), files };
  const [name, commit] = await Promise.all([checkout.userName(), checkout.describe()]);
  const isIncomplete = files.some(({ untracked }) => untracked) && !commit.endsWith('+');
  return { author: deployer(name), files, commit: isIncomplete ? `${commit}+` : commit, head: checkout.head };
}

/** In CI, the account is a shared one, so the name is that of the user who started the pipeline. */
export function deployer(gitName?: string): string {
  const { user, host } = thisProcess('deploy');
  const name = process.env['GITHUB_ACTOR'] || process.env['GITLAB_USER_LOGIN'] || gitName;
  return name ? `${name.replaceAll(/\p{Cc}/gu, ' ')} (${user}@${host})` : `${user}@${host}`;
}

/** Relative to the root of the repository. */
export function envFileNames({ envSources, directory }: Project, checkout: Checkout | undefined): string[] {
  return envSources.map((path) => {
    const inRepository = posix.join(checkout?.prefix ?? '', relative(directory, path));
    // A pipeline may use another temporary file each time.
    return inRepository.startsWith('../') ? 'a file outside the project' : inRepository;
  });
}
