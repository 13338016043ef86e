import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findTemplate } from '@rollcall/deploy';
import { connect } from '@rollcall/drivers';
import { Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TerminalProgress } from '../src/output/terminal-progress.ts';
import { ClusterUnderTest, lostDuring } from './cluster-under-test.ts';
import { openContext, runBeforeDeploy } from './executor.ts';
import { Shell } from './shell.ts';

const DOCKERFILE = `FROM rollcall/webapp AS source
FROM rollcall/os
COPY --from=source /opt/rollcall/bin/node /usr/local/bin/node
RUN install -d -o 1234 /data /scratch /app
VOLUME /scratch
WORKDIR /app
USER 1234
EXPOSE 3000
ENTRYPOINT ["env", "PREPARED=yes"]
CMD ["node", "-e", "process.on('SIGTERM', () => process.exit()); http.createServer((_, r) => r.end()).listen(3000)"]`;

let stage: Stage;
let cluster: ClusterUnderTest;

beforeAll(async () => {
  stage = await Stage.open('one-off');
  cluster = await ClusterUnderTest.open(stage);
  const directory = await stage.directory();
  await writeFile(join(directory, 'token'), 'hunter2');
  const image = await stage.image('app', DOCKERFILE);
  await cluster.up(
    ...['--image', image, '--nodes', '1', '--env', 'COLOR=blue', '--volume', `${cluster.name}-data:/data`],
    ...['--secret', `id=token,src=${join(directory, 'token')}`],
  );
});
afterAll(async () => {
  await cluster?.run('down', '--volumes');
  await stage?.close();
});

async function oneOffs() {
  const filters = { label: [`rollcall.cluster=${cluster.name}`, 'rollcall.one-off'] };
  return await stage.docker.listContainers({ all: true, filters });
}

describe('a job', () => {
  async function startJob(...command: string[]) {
    const interrupt = new AbortController();
    let output = '';
    const progress = new TerminalProgress({ write: (text) => (output += text) });
    const finished = runBeforeDeploy(command, await openContext(cluster.name, progress, interrupt.signal));
    const printed = (text: string) => until(`the job to print ${text}`, () => output.includes(text));
    return { finished, interrupt, printed, output: () => output };
  }

  it("runs through the image's ENTRYPOINT with the service's settings, and without the gossip key", async () => {
    const script =
      'echo $PREPARED $COLOR $(id -u) $PWD $(cat /run/secrets/token /etc/rollcall/* 2>/dev/null)';
    const job = await startJob('sh', '-c', `${script}; exit 3`);
    await expect(job.finished).rejects.toThrow('before-deploy of web exited with code 3');
    expect(job.output()).toMatch(/^.*running before-deploy.*\nyes blue 1234 \/app hunter2\n$/);
    expect(await oneOffs()).toEqual([]);
  });

  it('survives an interruption unseen by the cluster, and the next command waits for it', async () => {
    const nodes = await cluster.containers();
    const first = await startJob(
      'sh',
      '-c',
      'echo begun; until rm /data/go; do sleep 0.1; done 2>&-; echo first',
    );
    await first.printed('begun');
    first.interrupt.abort();
    await expect(first.finished).rejects.toThrow();
    const [leftover] = await oneOffs();
    expect(leftover?.State).toBe('running');
    expect((await cluster.ps()).nodes.map(({ node }) => node)).toEqual(Object.keys(nodes));

    const restart = shell('rollcall restart 2>&1');
    await restart.printed('begun');
    restart.kill('SIGINT');
    expect(await restart.exitCode).toBe(130);
    expect(await cluster.containers()).toEqual(nodes);

    const second = await startJob('echo', 'second');
    await second.printed('begun');
    await (await connect()).exec(nodes['s1'] ?? '', ['touch', '/data/go']);
    await second.finished;
    expect(second.output()).toMatch(
      /begun\nfirst\n.*exited with code 0.*\n.*running before-deploy.*\nsecond\n.*succeeded.*\n$/,
    );
  });

  it("writes to the anonymous volume of the service's only node, and leaves it in place", async () => {
    const job = await startJob('sh', '-c', 'echo migrated > /scratch/db');
    await job.finished;
    const session = shell('rollcall exec web -- cat /scratch/db');
    await session.exitCode;
    expect(String(session.stdout)).toBe('migrated\n');
  });
});

/** Runs a script in which `rollcall` is the built program, for this cluster. */
const shell = (script: string, options: { hasTerminal?: boolean } = {}) =>
  new Shell(cluster.name, script, options);

describe.each(['run', 'exec'])('rollcall %s', (command) => {
  it("passes binary stdin to its end, keeps stderr apart, and exits with the command's code", async () => {
    const input = randomBytes(3_000_000);
    const script = 'cat; echo $COLOR $SIZE $(id -u) $PWD >&2; exit 42';
    const session = shell(`rollcall ${command} web -e SIZE=XL -- sh -c '${script}'`);
    session.stdin.end(input);
    expect(await session.exitCode).toBe(42);
    expect(session.stderr).toBe('blue XL 1234 /app\n');
    expect(session.stdout.equals(input)).toBe(true);
    expect(await oneOffs()).toEqual([]);
  });

  it('forwards a signal', async () => {
    const script = 'trap "echo $(id -u) stopped; exit 7" HUP; echo begun; sleep 600 & wait';
    const session = shell(`rollcall ${command} web --user 0 -- sh -c '${script}'`);
    await session.printed('begun');
    session.kill('SIGHUP');
    expect(await session.exitCode).toBe(7);
    expect(String(session.stdout)).toBe('begun\n0 stopped\n');
  });

  it('passes on the size and the keys of a terminal, and restores it', async () => {
    const remote =
      'until [ "$(stty size)" = "50 132" ]; do echo waiting; sleep 0.1; done; echo resized; sleep 600';
    const script = `tty; stty -g; (rollcall ${command} web -- sh -c '${remote}'); echo "exit $?"; stty -g`;
    const session = shell(script, { hasTerminal: true });
    await session.printed('waiting');
    const [device = '', mode] = String(session.stdout).split('\r\n');
    // As when a window is dragged.
    const drag = Array.from({ length: 30 }, (_, step) => ['cols', String(100 + step)]).flat();
    execFileSync('stty', ['-F', device, ...drag, 'rows', '50', 'cols', '132']);
    await session.printed('resized\r\n');
    session.stdin.write('\u0003');
    await session.exitCode;
    expect(String(session.stdout)).toContain(`exit 130\r\n${mode}\r\n`);
  });
});

it('`run` stops the command when the reader of its output exits', async () => {
  const session = shell('rollcall run web -- yes | head -n 1');
  await session.exitCode;
  expect([String(session.stdout), session.stderr]).toEqual(['y\n', '']);
  expect(await oneOffs()).toEqual([]);
});

it.each(['exec web -- yes', 'ps'])('`%s` fails when its output does not fit on the disk', async (command) => {
  const session = shell(`rollcall ${command} > /dev/full`);
  expect(await session.exitCode).toBe(1);
  expect(session.stderr).toMatch(/^rollcall: the output is incomplete.*ENOSPC.*\[OUTPUT_FAILED]/);
});

it('`run` removes its container unstarted after an interruption', async () => {
  const current = await openContext(cluster.name, new TerminalProgress(process.stderr));
  const signal = AbortSignal.abort(new Error('interrupted'));
  const options = { command: ['sleep', '600'], env: {}, user: undefined, hasTerminal: false, signal };
  await expect(current.driver.run(findTemplate(current, 'web'), options, current)).rejects.toThrow(
    'interrupted',
  );
  expect(await oneOffs()).toEqual([]);
});

it('`restart` replaces a node that has a volume, and loses no request', async () => {
  const lost = await lostDuring(cluster, () => cluster.succeed('restart'));
  expect(lost).toEqual([]);
  expect(Object.keys(await cluster.containers())).toEqual(['ha', 's2']);
  const session = shell(`rollcall exec s2 -- sh -c 'echo $COLOR $PORT $(cat /run/secrets/token)'`);
  await session.exitCode;
  expect(String(session.stdout)).toBe('blue 3000 hunter2\n');
});

it('the console of a killed `run` is removed by the next one, and does not block `down`', async () => {
  await cluster.succeed('scale', '0');
  const killedConsole = async () => {
    const remote = 'trap exit TERM; echo begun; sleep 600 & wait';
    const session = shell(`echo $$; rollcall run web -- sh -c '${remote}'`, { hasTerminal: true });
    await session.printed('begun');
    process.kill(Number.parseInt(String(session.stdout), 10), 'SIGKILL');
    await session.exitCode;
    return (await oneOffs()).map(({ Id }) => Id);
  };
  const [first] = await killedConsole();
  const remaining = await killedConsole();
  expect(remaining).toHaveLength(1);
  expect(remaining).not.toContain(first);
  await cluster.succeed('down', '--volumes');
  expect(await cluster.leftovers()).toEqual([]);
});
