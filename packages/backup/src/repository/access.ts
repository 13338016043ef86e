/** Gives restic its credentials in variables and private files, never in arguments. */
import { chmod, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { REPOSITORY_DIRECTORY, type RepositoryConfig, STATE_DIRECTORY } from '../config.ts';
import { BackupError } from '../errors.ts';

export const CACHE_DIRECTORY = `${STATE_DIRECTORY}/cache`;

export interface Access {
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** The repository is on a file system without modes, such as some CIFS and WebDAV mounts. */
  readonly lacksChmod: boolean;
}

/** @param directory a private one, which the caller removes */
export async function prepareAccess(config: RepositoryConfig, directory: string): Promise<Access> {
  const { location, password, environment = {}, sshKey = '', knownHosts = '', ca = '' } = config;
  // Without them, restic would request the server's own credentials from the cloud's metadata service.
  if (location.startsWith('s3:') && !(environment.AWS_ACCESS_KEY_ID && environment.AWS_SECRET_ACCESS_KEY))
    throw new BackupError('BAD_CONFIG', 'S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
  // OpenSSH rejects a key with CRLF line endings, or without a final one. Compose expands `\n` only in double quotes.
  const file = async (name: string, ...parts: string[]) => {
    const text = parts.map((part) => `${part.replace(/\r\n|\\n/g, '\n').trim()}\n`).join('');
    await writeFile(join(directory, name), text, { mode: 0o600 });
    return join(directory, name);
  };
  const ssh = await file(
    'ssh_config',
    `IdentityFile ${await file('key', sshKey)}`,
    `UserKnownHostsFile ${await file('known_hosts', knownHosts)}`,
    'StrictHostKeyChecking yes',
    'IdentitiesOnly yes',
    'BatchMode yes',
    'ConnectTimeout 15',
    'ServerAliveInterval 20',
  );
  // The rest of the environment is the database's, which may have AWS variables for another purpose.
  const proxies = Object.entries(process.env).filter(([name]) => /^(https?|no)_proxy$/i.test(name));
  return {
    lacksChmod: location.startsWith('/') && (await lacksChmod(basename(directory))),
    args: ['--option', `sftp.args=-F ${ssh}`, '--cleanup-cache'],
    env: {
      ...Object.fromEntries(proxies),
      // restic allocates buffers for each CPU, and the app needs the others.
      GOMAXPROCS: '2',
      GOGC: '25',
      ...environment,
      PATH: '/opt/rollcall/bin',
      RESTIC_REPOSITORY: location.startsWith('/') ? REPOSITORY_DIRECTORY : location,
      RESTIC_PASSWORD: password,
      RESTIC_CACHE_DIR: CACHE_DIRECTORY,
      // Database images often have no CA certificates.
      RESTIC_CACERT: await file('ca.pem', ...rootCertificates, ca),
    },
  };
}

/** restic 0.18.0 cannot save a file there. It reports any other problem with the directory itself. */
async function lacksChmod(uniqueName: string): Promise<boolean> {
  const path = join(REPOSITORY_DIRECTORY, `.${uniqueName}`);
  try {
    await writeFile(path, '');
    await chmod(path, 0o600).finally(() => rm(path));
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).syscall === 'chmod';
  }
}
