import type { RepositoryConfig } from '@rollcall/backup';
import { ResticServer, Stage, StorageServer } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DATA, Program, shell } from './program.ts';

const password = ` pa$$ 'wörd" `;
let stage: Stage;
let server: StorageServer;

beforeAll(async () => {
  stage = await Stage.open('backup-repositories');
  server = await StorageServer.start(stage);
});
afterAll(() => stage.close());

/** Creates and uses a repository, and then expects each wrong setting to fail with its code. */
async function exercise(repository: RepositoryConfig, wrong: Record<string, Partial<RepositoryConfig>>) {
  const node = await Program.start(stage, { repository, keep: { last: 1 } });
  await node.shell(`echo photo > ${DATA}/upload`);
  expect(await node.run('list')).toEqual({ exists: false, snapshots: [] });
  await expect(node.backUp()).rejects.toThrow('NO_REPOSITORY');
  expect(await node.run('verify')).toEqual({ isCreated: true, snapshots: [] });
  await node.backUp();
  const id = await node.backUp();
  expect(await node.run('verify')).toMatchObject({ isCreated: false, snapshots: [{ id, bytes: 6 }] });
  await node.run('fetch', id, '/to');
  expect(await node.shell('cat /to/data/upload')).toBe('photo');
  for (const [code, change] of Object.entries(wrong)) {
    await node.configure({ repository: { ...repository, ...change } });
    await expect(node.run('verify')).rejects.toThrow(code);
  }
}

it('uses a directory', async () => {
  await exercise(
    { location: '/srv/backups', password },
    { WRONG_PASSWORD: { password: 'other' }, BAD_CONFIG: { password: '' } },
  );
});

it('uses SFTP, with a key that was saved on Windows', async () => {
  const { container } = server;
  const sftp = await server.sftp();
  await shell(container, `ssh-keygen -N '' -f /other`);
  await exercise(
    { ...sftp, password, sshKey: `\uFEFF${sftp.sshKey}`.replaceAll('\n', '\r\n') },
    {
      UNTRUSTED: { knownHosts: `[${container.address}]:2222 ${await shell(container, 'cat /other.pub')}` },
      ACCESS_DENIED: { sshKey: await shell(container, 'cat /other') },
    },
  );
});

it('uses a REST server with a private CA', async () => {
  const certificate = (name: string) =>
    shell(
      server.container,
      `openssl req -x509 -newkey ed25519 -noenc -keyout /${name}.key -subj /CN=${name} -addext "$1" | tee /${name}.pem`,
      `subjectAltName=IP:${server.container.address}`,
    );
  const ca = await certificate('own');
  await server.serve(
    8000,
    'restic-rest-server --path /srv --no-auth --tls --tls-cert /own.pem --tls-key /own.key',
  );
  await exercise(
    { location: `rest:https://${server.container.address}:8000/rest`, password, ca },
    { UNTRUSTED: { ca: await certificate('other') } },
  );
});

it('uses S3', async () => {
  const { location, environment } = await server.s3();
  await exercise(
    { location, password, environment },
    { ACCESS_DENIED: { environment: { ...environment, AWS_SECRET_ACCESS_KEY: 'other' } } },
  );
});

it('keeps every snapshot in an append-only repository, but lists no incomplete one', async () => {
  const rest = await ResticServer.start(stage, { appendOnly: true });
  const repository = { location: rest.url(), password: rest.password };
  const node = await Program.start(stage, { repository, keep: { last: 1 } }, { capDrop: ['ALL'] });
  await node.run('verify');
  const first = await node.backUp();
  const { snapshot, warnings } = await node.run('backup');
  expect(warnings).toEqual([expect.stringContaining('append-only')]);
  await node.shell(`echo photo > ${DATA}/upload; chmod 0 ${DATA}/upload`);
  await expect(node.backUp()).rejects.toThrow('INCOMPLETE');
  expect(await node.ids()).toEqual([snapshot.id, first]);

  await node.configure({ repository: { ...repository, location: rest.url().replace('secret', 'guess') } });
  await expect(node.run('verify')).rejects.toThrow('ACCESS_DENIED');
});
