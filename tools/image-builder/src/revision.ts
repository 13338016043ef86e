import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/**
 * Returns the current commit as an OCI label, with `-dirty` appended if there are uncommitted changes.
 * Outside a git repository, there is no label.
 */
export async function revisionOf(directory: string): Promise<Record<string, string>> {
  const describe = ['describe', '--always', '--abbrev=40', '--exclude=*', '--dirty'];
  try {
    const { stdout } = await promisify(execFile)('git', describe, { cwd: directory });
    return { 'org.opencontainers.image.revision': stdout.trim() };
  } catch {
    return {};
  }
}
