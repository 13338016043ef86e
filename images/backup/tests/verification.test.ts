/** Repositories that are damaged, locked by a dead process, or on a file system without modes. */
import { REPOSITORY_DIRECTORY as REPOSITORY } from '@rollcall/backup';
import { Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DATA, PROGRAM, Program } from './program.ts';

const RESTIC = `RESTIC_PASSWORD=repository restic --no-cache -r ${REPOSITORY}`;
const LARGEST_PACK = `$(ls -S ${REPOSITORY}/data/*/* | head -1)`;
/** Leaves an exclusive lock, as a killed retention does. `key passwd` takes one, and then waits for its input. */
const LEAVE_LOCK = `mkfifo /input; ${RESTIC} key passwd --new-password-file /input & 
  until ls ${REPOSITORY}/locks | grep -qxE '[0-9a-f]+'; do sleep 0.05; done; kill -9 $!; wait; echo $!`;

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open('verification');
});
afterAll(() => stage.close());

async function start(options = {}): Promise<Program> {
  const node = await Program.start(
    stage,
    { repository: { location: '/backups', password: 'repository' }, restoreTest: 'weekly' },
    options,
  );
  await node.shell(`mkdir -p ${REPOSITORY}; head -c 300k /dev/urandom > ${DATA}/photo`);
  await node.run('verify');
  return node;
}

it('does not list a snapshot that lacks a pack, and the repair steps work', async () => {
  const node = await start();
  const first = await node.backUp('--reason=manual');
  await node.shell(`rm ${LARGEST_PACK}`);
  await expect(node.backUp('--reason=manual')).rejects.toThrow(/DAMAGED.*cannot be restored/s);
  expect(await node.ids()).toEqual([first]);
  await node.shell(`${PROGRAM} restic repair index`);
  await node.run('fetch', await node.backUp('--reason=manual'), '/to');
  expect(await node.shell('cksum < /to/data/photo')).toBe(await node.shell(`cksum < ${DATA}/photo`));
});

it('finds a corrupt pack in the restore test', async () => {
  const node = await start();
  await node.backUp('--reason=manual');
  await node.shell(`echo corrupted | dd of=${LARGEST_PACK} bs=1 seek=1000 conv=notrunc`);
  await expect(node.backUp()).rejects.toThrow('DAMAGED');
});

it('removes its own stale lock, even if the PID is in use', async () => {
  const volumes = [`${await stage.directory()}:${REPOSITORY}`];
  const [killed, next] = [
    await start({ hostname: 'backup-1', binds: volumes }),
    await start({ hostname: 'backup-1', binds: volumes }),
  ];
  const pid = await killed.shell(`for _ in {1..200}; do /bin/true; done; ${LEAVE_LOCK}`);
  await next.shell(`trap '' HUP; while ((\${!:-0} < ${pid})); do sleep 600 &> /dev/null & done`);
  await next.backUp('--reason=deploy');
  expect(await next.shell(`ls ${REPOSITORY}/locks`)).toBe('');
});

it("gives way to a command while it waits for another machine's lock, which only that one removes", async () => {
  const binds = [`${await stage.directory()}:${REPOSITORY}`];
  const [other, node] = [await start({ hostname: 'backup-2', binds }), await start({ binds })];
  await other.shell(LEAVE_LOCK);
  const scheduled = node.shell(`${PROGRAM} backup 2> /log || cat /log`);
  await until('the notice', () => node.container.readFile('/log'), {
    accept: (text = '') => text.includes('locked by backup-2'),
  });
  const manual = node.backUp('--reason=manual');
  expect(await scheduled).toContain('the repository is locked');
  expect(await node.shell('ls /opt/rollcall/schedule')).toContain('requested');
  await other.run('unlock');
  expect([await manual]).toEqual(await node.ids());
});

// https://github.com/restic/restic/issues/5342
it('saves to a file system without chmod', async () => {
  const EOPNOTSUPP = 95;
  const profile = {
    defaultAction: 'SCMP_ACT_ALLOW',
    syscalls: [{ names: ['chmod', 'fchmodat'], action: 'SCMP_ACT_ERRNO', errnoRet: EOPNOTSUPP }],
  };
  const node = await start({ securityOptions: [`seccomp=${JSON.stringify(profile)}`] });
  expect(await node.run('list')).toMatchObject({ exists: true });
});
