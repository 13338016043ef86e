import { didYouMean } from '@rollcall/deploy';
import { CERTIFICATES } from './backup-keys.ts';
import { type ClusterExtension, EXTENSION } from './extension.ts';
import type { Problem } from './problems.ts';

export const at = (key: readonly string[], reason: string): Problem => ({
  path: [EXTENSION, 'backup', ...key],
  reason,
});

/** @param names those of the file's services */
export function backupProblems({ backup, https }: ClusterExtension, names: readonly string[]): Problem[] {
  if (!backup || backup.repository === '') return [];
  const { repository, password, environment = {}, services = {} } = backup;
  const problems: Problem[] = [];
  const require = (value: unknown, key: string, advice: string) => {
    if (!value) problems.push(at(key.split('.'), `is missing: ${advice}`));
  };
  require(repository, 'repository', 'set it, or use "" to turn backups off');
  require(password?.trim(), 'password', 'it encrypts the backups. Generate one with `openssl rand -hex 32`');
  require(https ||
    Object.values(services).some(
      ({ kind }) => kind !== 'none',
    ), 'services', 'list what to back up, such as { db: postgres }');
  if (repository?.startsWith('s3:')) {
    for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'])
      require(environment[name], `environment.${name}`, 'an S3 repository needs it');
  }
  if (repository?.startsWith('sftp:')) {
    require(backup['ssh-key'], 'ssh-key', 'an SFTP repository needs a private key without a passphrase');
    require(backup[
      'known-hosts'
    ], 'known-hosts', 'an SFTP repository needs the output of `ssh-keyscan HOST`');
  }
  for (const [name] of Object.entries(services).filter(([, { kind }]) => kind !== 'none')) {
    const hint =
      didYouMean(name, names) || `, or its profile is not active. The services are ${names.join(', ')}`;
    if (!names.includes(name)) problems.push(at(['services', name], `is not a service${hint}`));
    else if (name === CERTIFICATES && https)
      problems.push(
        at(['services', name], "is also the name of the HTTPS certificates' backup: rename the service"),
      );
  }
  return problems;
}
