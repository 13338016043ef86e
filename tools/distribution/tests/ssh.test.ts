import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once, setMaxListeners } from 'node:events';
import { readdir } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { archiveOf, type Docker, dockerAt, entriesOf, execIn, findEngine, linesOf } from '@rollcall/docker';
import { buildImage, connectEngine } from '@rollcall/engine';
import { AMPLE_TIME, request, SshServer, Stage, threeFreePorts, until } from '@rollcall/testkit';
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
} from 'vitest';
import { workspace } from './packed.ts';

const ROLLCALL = join(workspace, 'bin/rollcall.js');
const AMPLE = Object.entries(AMPLE_TIME).flatMap(([name, value]) => ['--env', `${name}=${value}`]);
const run = promisify(execFile);

let stage: Stage;
let engineSocket: string;
let server: SshServer;
/** The ID of a running container that has logged one line. */
let idle: string;

beforeAll(async () => {
  stage = await Stage.open('ssh');
  const { host } = await connectEngine({ workspace });
  engineSocket = new URL(host).pathname;
  server = await SshServer.start(stage, engineSocket);
  const container = await stage.run({
    image: 'rollcall/os',
    cmd: ['sh', '-c', 'echo started; sleep infinity'],
  });
  idle = (await container.inspect()).Id;
});
afterAll(() => stage?.close());
beforeEach(() => {
  vi.stubEnv('PATH', [server.bin, process.env['PATH']].join(delimiter));
  vi.stubEnv('DOCKER_HOST', 'ssh://server');
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await server.disconnectAll();
});

const connect = (host = 'server'): Docker => dockerAt({ DOCKER_HOST: `ssh://${host}` });
const rollcall = (...words: string[]) => run(process.execPath, [ROLLCALL, ...words]);
const untilDisconnected = () => until('ssh to disconnect', async () => (await server.connections()) === 0);

async function loginsDuring(action: () => Promise<unknown>): Promise<number> {
  const before = await server.logins();
  await action();
  return (await server.logins()) - before;
}

describe('connecting', () => {
  test.each(['server', 'behind-jump', 'interactive', 'root@server/run/docker.sock'])(
    'ssh://%s works with the settings of the ssh configuration',
    async (host) => {
      vi.stubEnv('DOCKER_HOST', `ssh://${host}`);
      expect((await findEngine()).product).toMatch(/^Docker /);
    },
  );

  test.each([
    ['unknown-key', 'Host key verification failed'],
    ['changed-key', 'REMOTE HOST IDENTIFICATION HAS CHANGED'],
    ['unknown-user', 'Permission denied'],
    ['server/absent.sock', '/absent.sock'],
  ])('ssh://%s fails with "%s"', async (host, reason) => {
    vi.stubEnv('DOCKER_HOST', `ssh://${host}`);
    await expect(rollcall('ps')).rejects.toMatchObject({ code: 69, stderr: expect.stringContaining(reason) });
  });

  test('reports a missing ssh', async () => {
    vi.stubEnv('PATH', '/absent');
    await expect(findEngine()).rejects.toThrow('ssh cannot be started');
  });

  test('gives the command that installs Docker on a server without it', async () => {
    await server.shell('mv /usr/bin/docker /docker');
    onTestFinished(async () => void (await server.shell('mv /docker /usr/bin/docker')));
    await expect(findEngine()).rejects.toMatchObject({
      message: expect.stringContaining('Docker is not installed on the server'),
      advice: [
        'Install it:',
        expect.stringContaining("ssh -t server 'curl -fsSL https://get.docker.com | sh"),
      ],
    });
  });

  test('gives the command that lets a user access Docker', async () => {
    await server.shell(
      'useradd -m -p "*" deploy && cp -r /root/.ssh /home/deploy && chown -R deploy /home/deploy/.ssh',
    );
    vi.stubEnv('DOCKER_HOST', 'ssh://deploy@server');
    await expect(findEngine()).rejects.toMatchObject({
      advice: expect.arrayContaining(["  ssh -t deploy@server 'sudo usermod -aG docker $USER'"]),
    });
  });

  test('reports output from the remote shell', async () => {
    await server.shell('echo "echo Welcome" > /root/.bashrc');
    onTestFinished(async () => void (await server.shell('rm /root/.bashrc')));
    await expect(findEngine()).rejects.toThrow('the remote shell printed "Welcome"');
  });

  test('uses a master that the user has started', async () => {
    const master = spawn('ssh', ['-M', 'own-master', 'echo ready; cat']);
    onTestFinished(() => void master.kill());
    await once(master.stdout, 'data');
    expect(await loginsDuring(() => connect('own-master').ping())).toBe(0);
  });
});

describe('the client', () => {
  test('logs in once for a series of execs', async () => {
    const container = connect().getContainer(idle);
    const logins = await loginsDuring(async () => {
      for (let exitCode = 0; exitCode < 12; exitCode++) {
        const result = await execIn(container, ['sh', '-c', `echo out; exit ${exitCode}`]);
        expect(result).toMatchObject({ stdout: 'out\n', exitCode });
      }
    });
    expect(logins).toBe(1);
  });

  test('follows more logs at once than MaxSessions and MaxStartups allow', async () => {
    const container = connect().getContainer(idle);
    const follow = async () => {
      const stream = (await container.logs({ follow: true, stdout: true })) as Readable;
      onTestFinished(() => void stream.destroy());
      stream.on('error', () => undefined);
      return (await linesOf(stream).next()).value?.text;
    };
    const logins = await loginsDuring(async () => {
      expect(await Promise.all(Array.from({ length: 24 }, follow))).toEqual(Array(24).fill('started'));
    });
    expect(logins).toBe(3);
  });

  test('opens sessions ahead of demand, without another login', async () => {
    const logins = await loginsDuring(async () => {
      await connect().ping();
      await until(
        'spare sessions',
        async () => Number(await server.shell('pgrep --count --full "^docker system"')) > 6,
      );
    });
    expect(logins).toBe(1);
  });

  test('responds while more requests are stuck than a connection has sessions', async () => {
    const docker = connect();
    const stop = new AbortController();
    setMaxListeners(0, stop.signal);
    const stuck = Promise.allSettled(
      Array.from({ length: 9 }, () => docker.getContainer(idle).wait({ abortSignal: stop.signal })),
    );
    expect(String(await docker.ping())).toBe('OK');
    stop.abort();
    expect(await stuck).toMatchObject(Array(9).fill({ reason: { name: 'AbortError' } }));
  });

  test('works with a server that allows one session per connection', async () => {
    const strict = await SshServer.start(stage, engineSocket, ['-o', 'MaxSessions=1']);
    vi.stubEnv('PATH', [strict.bin, process.env['PATH']].join(delimiter));
    const docker = connect();
    for (let count = 0; count < 3; count++) expect(String(await docker.ping())).toBe('OK');
    // The master, and the session that it had no place for.
    expect(await strict.logins()).toBe(2);
  });

  test('transfers archives in both directions', async () => {
    const container = connect().getContainer(idle);
    const content = randomBytes(8_000_000);
    await container.putArchive(archiveOf({ '/large': content }), { path: '/' });
    const [entry] = await entriesOf(await container.getArchive({ path: '/large' }));
    expect(entry?.content.equals(content)).toBe(true);
  });

  test('builds an image, which needs a BuildKit session', async () => {
    const tag = `${stage.id}-built`;
    stage.ownImage(tag);
    const { id } = await buildImage(await findEngine(), {
      context: new Map([['Dockerfile', { content: 'FROM rollcall/os\nCOPY Dockerfile /\n' }]]),
      dockerfile: 'Dockerfile',
      tags: [tag],
      labels: stage.labels,
      onLine: () => undefined,
    });
    expect((await stage.docker.getImage(tag).inspect()).Id).toBe(id);
  });

  test('fails a pending request when the connection drops, and then reconnects', async () => {
    const docker = connect();
    await docker.ping();
    const failure = expect(docker.getContainer(idle).wait()).rejects.toMatchObject({ name: 'SshError' });
    await server.disconnectAll();
    await failure;
    expect(String(await docker.ping())).toBe('OK');
  });

  test('fails an exec whose output is cut off', async () => {
    const container = connect().getContainer(idle);
    const exec = await container.exec({
      Cmd: ['sh', '-c', 'echo begun; sleep infinity'],
      AttachStdout: true,
    });
    const lines = linesOf(await exec.start({}));
    expect((await lines.next()).value?.text).toBe('begun');
    const failure = expect(lines.next()).rejects.toMatchObject({ name: 'SshError' });
    await server.disconnectAll();
    await failure;
  });

  test('does not keep a process alive, and leaves no connection or file behind', async () => {
    const TMPDIR = await stage.directory();
    const script = `import { findEngine } from '@rollcall/docker'; await (await findEngine()).docker.info();`;
    await run(process.execPath, ['--input-type=module', '-e', script], {
      cwd: workspace,
      env: { ...process.env, TMPDIR },
    });
    await untilDisconnected();
    expect(await readdir(TMPDIR)).toEqual([]);
  });
});

test('the command starts a cluster, and releases its lock after Ctrl-C', async () => {
  const [http, stats] = await threeFreePorts();
  const cluster = ['--cluster', stage.id];
  const ports = ['--http', http, '--stats', stats];
  const up = ['up', ...cluster, ...ports, '--nodes', '1', '--ready-limit', '600', ...AMPLE];
  let stuck: ChildProcessWithoutNullStreams | undefined;
  try {
    await rollcall(...up);
    expect((await request(`http://127.0.0.1:${http}/`)).status).toBe(200);

    // A terminal sends Ctrl-C to the whole process group.
    stuck = spawn(process.execPath, [ROLLCALL, ...up, '--env', 'ROLLCALL_CHECK=/absent'], {
      detached: true,
    });
    const exited = once(stuck, 'exit');
    let stderr = '';
    stuck.stderr.on('data', (chunk) => (stderr += chunk));
    await until('the command to wait for the node', () => stderr, {
      accept: (text) => text.includes('waiting for'),
    });
    process.kill(-Number(stuck.pid), 'SIGINT');
    expect(await exited).toEqual([130, null]);
    const locks = await stage.docker.listContainers({
      all: true,
      filters: { label: ['rollcall.lock'], name: [stage.id] },
    });
    expect(locks).toEqual([]);
    await untilDisconnected();
  } finally {
    stuck?.kill('SIGINT');
    await rollcall('down', ...cluster);
  }
});
