import type { RepositoryConfig } from '@rollcall/backup';
import {
  condaProgram,
  ResticServer,
  SSHD,
  Stage,
  type TestContainer,
  until,
  withPackages,
} from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DATA, Program, shell } from './program.ts';

const password = ` pa$$ 'wörd" `;
let stage: Stage;
let server: TestContainer;

beforeAll(async () => {
  stage = await Stage.open('backup-repositories');
  const image = await stage.image(
    'servers',
    withPackages(['openssh-server', 'openssl', 'restic-rest-server']),
  );
  server = await stage.run({ image, cmd: ['sleep', 'infinity'] });
});
afterAll(() => stage.close());

async function serve(port: number, command: string): Promise<void> {
  await shell(server, `${command} &> /proc/1/fd/1 &`);
  await until(`port ${port} to open`, () => shell(server, `: < /dev/tcp/127.0.0.1/${port}`));
}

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
  await shell(server, `mkdir -p /run/sshd ~/.ssh; for key in /key /other; do ssh-keygen -N '' -f $key; done`);
  await shell(server, 'cp /key.pub ~/.ssh/authorized_keys');
  await serve(2222, `${SSHD.join(' ')} -p 2222`);
  const hostWith = (file: string) => shell(server, `echo "[${server.address}]:2222 $(< ${file})"`);
  await exercise(
    {
      location: `sftp://root@${server.address}:2222//srv/sftp`,
      password,
      sshKey: `\uFEFF${await shell(server, 'cat /key')}`.replaceAll('\n', '\r\n'),
      knownHosts: await hostWith('/etc/ssh/ssh_host_ed25519_key.pub'),
    },
    {
      UNTRUSTED: { knownHosts: await hostWith('/other.pub') },
      ACCESS_DENIED: { sshKey: await shell(server, 'cat /other') },
    },
  );
});

it('uses a REST server with a private CA', async () => {
  const certificate = (name: string) =>
    shell(
      server,
      `openssl req -x509 -newkey ed25519 -noenc -keyout /${name}.key -subj /CN=${name} -addext "$1" | tee /${name}.pem`,
      `subjectAltName=IP:${server.address}`,
    );
  const ca = await certificate('own');
  await serve(8000, 'restic-rest-server --path /srv --no-auth --tls --tls-cert /own.pem --tls-key /own.key');
  await exercise(
    { location: `rest:https://${server.address}:8000/rest`, password, ca },
    { UNTRUSTED: { ca: await certificate('other') } },
  );
});

it('uses S3', async () => {
  await server.writeFiles({
    '/rclone': { content: await condaProgram(stage, 'rclone', '1.73.3'), mode: 0o755 },
  });
  await serve(9000, '/rclone serve s3 --addr :9000 --auth-key team,s3-secret /srv');
  const environment = { AWS_ACCESS_KEY_ID: 'team', AWS_SECRET_ACCESS_KEY: 's3-secret' };
  await exercise(
    { location: `s3:http://${server.address}:9000/bucket/shop`, password, environment },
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
