import { BACKUP_PROGRAM } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import { connect, nodeImage } from '@rollcall/drivers';
import { hostImage, SSHD, Stage, type TestContainer, until, untilListening } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { appImage } from './cluster-under-test.ts';

/** Nothing of this may affect a backup node. The user has no passwd entry. */
const DATABASE = `USER 999:999
ENV NODE_OPTIONS=--require=/tracer.js ROLLCALL_COMMAND=/server
EXPOSE 3306 33060
HEALTHCHECK CMD exit 1
STOPSIGNAL SIGQUIT
ENTRYPOINT ["/server"]`;

let stage: Stage;
let network: string;
let sshd: TestContainer;

beforeAll(async () => {
  stage = await Stage.open('backup-tools');
  network = await stage.network();
  sshd = await stage.run({ image: await hostImage(stage), cmd: SSHD, network, aliases: ['storage'] });
  await untilListening(sshd);
});
afterAll(() => stage?.close());

it.each([
  ['musl', () => appImage(stage, 'musl')],
  ['another role', async () => 'rollcall/webapp'],
])('an image with %s makes scheduled backups over SFTP, as a user other than root', async (what, base) => {
  const app = what.replace(' ', '-');
  const image = await stage.image(`${app}-db`, `FROM ${await base()}\n${DATABASE}`);
  stage.ownImage(`${image}:backup-node`);
  const spec = { image, env: {}, hasBackupTools: true } as const;
  const repository = {
    location: `sftp:root@storage:/srv/${app}`,
    password: 'secret',
    sshKey: await sshd.readFile('/client/key'),
    knownHosts: `storage ${await sshd.readFile('/client/ssh_host_ed25519_key.pub')}`,
  };
  const source = { kind: 'custom', dump: "/opt/rollcall/bin/sqlite3 :memory: 'SELECT 6 * 7'", restore: ':' };
  const options = {
    image: await nodeImage(await connect(), spec, { progress: recordedProgress() }),
    network,
    tmpfs: { '/rollcall/state': 'mode=1777' },
    files: {
      '/run/secrets/rollcall-backup': JSON.stringify({ app, service: 'db', repository, keep: {}, source }),
    },
  };
  const verify = await stage.run({ ...options, cmd: [BACKUP_PROGRAM, 'verify'] });
  expect(await verify.waitForExit(), await verify.logs()).toBe(0);

  const env = { ROLLCALL_SCHEDULE: '* * * * * *' };
  const node = await stage.run({ ...options, env, healthCheck: { everySeconds: 1 } });
  const logs = await until('a run', () => node.logs(), { accept: (text) => /Saved|failed|init:/.test(text) });
  expect(logs).toMatch(/Saved snapshot \w+ of db \(3 bytes/);
  await until('the node to be healthy', async () => (await node.health()) === 'healthy');
  expect(await node.stop()).toBe(0);
});
