import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { StorageServer } from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { openBackupApp } from './backup-app.ts';

const SUCCESS = /exit 0\n$/;
const variable = (name: string) => `\${${name}:?}`;

/** Each returns the keys under `backup`, the `.env` as in the guide, and a secret. */
const REPOSITORIES = {
  async S3(server: StorageServer) {
    const { location, environment } = await server.s3();
    const entries = Object.entries(environment);
    return {
      keys: {
        repository: location,
        environment: Object.fromEntries(entries.map(([name]) => [name, variable(name)])),
      },
      dotenv: entries.map((entry) => entry.join('=')).join('\n'),
      secret: environment.AWS_SECRET_ACCESS_KEY,
    };
  },
  async SFTP(server: StorageServer) {
    const { location, sshKey, knownHosts } = await server.sftp();
    return {
      keys: {
        repository: location,
        'ssh-key': variable('BACKUP_KEY'),
        'known-hosts': variable('BACKUP_HOSTS'),
      },
      dotenv: `BACKUP_KEY="${sshKey}"\nBACKUP_HOSTS="${knownHosts}"\n`,
      secret: 'PRIVATE KEY',
    };
  },
};

test.each(Object.entries(REPOSITORIES))(
  'an app is backed up, restored and recovered over %s',
  async (_, serve) => {
    const app = await openBackupApp('remote');
    onTestFinished(() => app.close());
    const { keys, dotenv, secret } = await serve(await StorageServer.start(app.stage));
    await writeFile(join(app.terminal.directory, '.env'), dotenv);
    const inWeb = (script: string) => app.terminal.run(`rollcall exec web -- sh -c '${script}'`);

    const output = await app.deploy({
      backup: { ...keys, services: { web: 'volumes' } },
      services: { db: undefined },
    });
    expect(output).toMatch(/repository created.*web +backed up.*exit 0\n$/s);
    expect(
      output + (await app.terminal.run(`docker inspect $(docker ps -qf name=${app.name})`)),
    ).not.toContain(secret);

    await inWeb('touch /data/saved');
    expect(await app.rollcall('backup')).toMatch(SUCCESS);
    expect(await app.rollcall('jobs backup-web --run')).toMatch(SUCCESS);
    const snapshots = await app.snapshots();
    expect(snapshots.map(({ reason }) => reason)).toEqual(['scheduled', 'manual', 'deploy']);

    await inWeb('mv /data/saved /data/later');
    expect(await app.rollcall('restore --yes --ready-limit 200')).toMatch(SUCCESS);
    expect(await inWeb('ls /data')).toBe('saved\n');

    // From here on, only the file and `.env` have the credentials.
    expect(await app.rollcall('down --volumes --yes')).toMatch(SUCCESS);
    expect(await app.snapshots()).toEqual(expect.arrayContaining(snapshots));
    expect(await app.rollcall('restore --ready-limit 200')).toMatch(SUCCESS);
    expect(await inWeb('ls /data')).toBe('saved\n');
  },
  1_200_000,
);
