import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/**
 * Returns the current commit as an OCI label, with `-dirty` appended if there are uncommitted changes.
 * The commit's date orders two builds of one version. Outside a git repository, there are no labels.
 */
export async function revisionOf(directory: string): Promise<Record<string, string>> {
  const git = async (...args: string[]) =>
    (await promisify(execFile)('git', args, { cwd: directory })).stdout.trim();
  try {
    return {
      'org.opencontainers.image.revision': await git(
        'describe',
        '--always',
        '--abbrev=40',
        '--exclude=*',
        '--dirty',
      ),
      'rollcall.committed': await git('log', '-1', '--no-show-signature', '--format=%ct'),
    };
  } catch {
    return {};
  }
}
