import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  type Container,
  connectEngine,
  type Engine,
  ensureEngine,
  findImage,
  privateEngineStatus,
  removePrivateEngine,
  startPrivateEngine,
  stopPrivateEngine,
} from '../src/index.ts';
import { installMissing } from '../src/install.ts';
import { type Identity, identityOf } from '../src/private-engine/identity.ts';
import { until } from '../src/private-engine/poll.ts';
import { listProcesses, processesOf } from '../src/private-engine/processes.ts';
import { Docker0 } from './docker0.ts';
import { makeRoot, removeRootsOfKilledRuns } from './killed-runs.ts';
import { canRunPrivateEngines } from './machine.ts';
import { buildNodeImage, nodeImage } from './node-image.ts';
import { OtherMachine } from './other-machine.ts';

const limitMs = 60_000;
const forever = 'setInterval(() => {}, 1000)';

/** A process may exit along with one that was killed just before it. */
function killIfRunning(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** Has no default, because a signal to process 0 would reach the whole test run. */
function pidOf(found: { readonly pid?: number | undefined } | undefined): number {
  if (found?.pid === undefined) throw new Error('The process is not running.');
  return found.pid;
}

describe.skipIf(!canRunPrivateEngines)('a private engine', () => {
  const given = process.env['DOCKER_HOST'];
  let root: string;
  let workspace: string;
  let neighbour: string;
  let identity: Identity;
  const otherMachine = new OtherMachine();
  const docker0 = new Docker0();
  /** The engine's address pool at its last start, which is needed to find its processes. */
  let pool: string | undefined;
  const containerIds = new Set<string>();

  async function start(where = workspace): Promise<Engine> {
    await startPrivateEngine({ workspace: where, progress: () => {} });
    if (where === workspace) ({ pool } = JSON.parse(readFileSync(identity.addressesFile, 'utf8')));
    return await connectEngine({ workspace: where });
  }

  async function runNode(
    engine: Engine,
    script: string,
    options: Record<string, unknown> = {},
  ): Promise<Container> {
    const container = await engine.docker.createContainer({
      Image: nodeImage,
      // As process 1, node ignores SIGTERM.
      StopSignal: 'SIGKILL',
      Cmd: ['/bin/node', '-e', script],
      ...options,
    });
    if (engine.host.includes(identity.runDirectory)) containerIds.add(container.id);
    await container.start();
    return container;
  }

  /** Runs a script in a container until it exits. @returns its output */
  async function output(
    engine: Engine,
    script: string,
    HostConfig: Record<string, unknown> = {},
  ): Promise<string> {
    const container = await runNode(engine, script, { HostConfig, Tty: true });
    await container.wait();
    const printed = String(await container.logs({ stdout: true, stderr: true }));
    await container.remove();
    return printed.trim();
  }

  async function processesLeft(): Promise<number[]> {
    return processesOf(identity, pool, containerIds, await listProcesses());
  }

  async function leftOnMachine() {
    return {
      processes: await processesLeft(),
      runDirectory: existsSync(identity.runDirectory),
      mounts: readFileSync('/proc/self/mountinfo', 'utf8').includes(identity.directory),
      bridge: spawnSync('ip', ['link', 'show', identity.bridge]).status === 0,
      rules: ['nat', 'filter'].some((table) =>
        execFileSync('iptables-save', ['-t', table], { encoding: 'utf8' }).includes(identity.chain),
      ),
    };
  }

  const nothing = { processes: [], runDirectory: false, mounts: false, bridge: false, rules: false };

  beforeAll(async () => {
    delete process.env['DOCKER_HOST'];
    // Starting an engine installs iproute2, but the test setup needs it earlier.
    const need = { what: 'the tests of private engines', otherwise: 'install iproute2 yourself' };
    await installMissing(need, { ip: 'iproute2' }, [], () => {});
    await removeRootsOfKilledRuns();
    root = makeRoot();
    neighbour = join(root, 'neighbour');
    // Longer than the path of a unix socket can be.
    workspace = join(root, 'deep'.repeat(30));
    for (const directory of [neighbour, workspace]) mkdirSync(directory);
    identity = identityOf(workspace);
    docker0.open();
    await otherMachine.open();
  });

  afterAll(async () => {
    otherMachine.close();
    docker0.close();
    await removePrivateEngine({ workspace });
    await removePrivateEngine({ workspace: neighbour });
    rmSync(root, { recursive: true, force: true });
    if (given !== undefined) process.env['DOCKER_HOST'] = given;
  });

  test('is absent at first', async () => {
    expect(await privateEngineStatus({ workspace })).toMatchObject({ state: 'absent' });
  });

  test('starts once for several calls at the same time', async () => {
    const [one, other] = await Promise.all([start(), start()]);
    expect(one.host).toBe(`unix://${identity.socket}`);
    expect(other.host).toBe(one.host);
    const daemons = (await listProcesses()).filter(({ argv }) => argv.includes(identity.configFile));
    expect(daemons).toHaveLength(1);
    expect(await privateEngineStatus({ workspace })).toMatchObject({
      state: 'running',
      host: one.host,
      pid: daemons[0]?.pid,
    });
  });

  test('is detached from the process that started it', async () => {
    const { pid } = await privateEngineStatus({ workspace });
    const session = readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ')[5];
    expect(session).toBe(String(pid));
    expect(readlinkSync(`/proc/${pid}/fd/0`)).toBe('/dev/null');
    expect(readlinkSync(`/proc/${pid}/fd/1`)).toBe(identity.logFile);
    expect(readlinkSync(`/proc/${pid}/fd/2`)).toBe(identity.logFile);
  });

  test('builds images and keeps them', async () => {
    const engine = await start();
    await buildNodeImage(engine);
    expect(await findImage(engine, nodeImage)).toBeDefined();
  });

  test("keeps its gateway's MAC address while containers come and go", async () => {
    const engine = await start();
    const macAddress = () => readFileSync(`/sys/class/net/${identity.bridge}/address`, 'utf8');
    const before = macAddress();
    const container = await runNode(engine, forever);
    const during = macAddress();
    await container.remove({ force: true });
    expect([during, macAddress()]).toEqual([before, before]);
  });

  test('has networks whose containers reach each other and other machines, and publish ports', async () => {
    const engine = await start();
    const network = await engine.docker.createNetwork({ Name: 'inner' });
    const server = await runNode(engine, "http.createServer((_, r) => r.end('served')).listen(80)", {
      name: 'server',
      ExposedPorts: { '80/tcp': {} },
      HostConfig: { NetworkMode: 'inner', PortBindings: { '80/tcp': [{ HostPort: '0' }] } },
    });
    const tryFetch = (url: string) => `
      const end = Date.now() + ${limitMs};
      const go = () => fetch('${url}').then((r) => r.text()).then(console.log)
        .catch((error) => Date.now() < end ? setTimeout(go, 100) : console.log(error.cause ?? error));
      go();`;
    expect(await output(engine, tryFetch('http://server/'), { NetworkMode: 'inner' })).toBe('served');
    expect(await output(engine, tryFetch(otherMachine.url), { NetworkMode: 'inner' })).toBe(
      otherMachine.addressOfMachine,
    );
    expect(await output(engine, tryFetch(otherMachine.url))).toBe(otherMachine.addressOfMachine);

    const port = (await server.inspect()).NetworkSettings.Ports['80/tcp']?.[0]?.HostPort;
    const response = await fetch(`http://127.0.0.1:${port}/`);
    expect(await response.text()).toBe('served');

    await server.remove({ force: true });
    await network.remove();
  });

  test('restarts when only its containerd was killed', async () => {
    await start();
    const [containerd] = (await listProcesses()).filter(({ argv }) =>
      argv.includes(identity.containerdConfigFile),
    );
    process.kill(pidOf(containerd), 'SIGKILL');
    await until(async () => (await privateEngineStatus({ workspace })).state === 'silent', limitMs);
    const engine = await start();
    expect(await output(engine, 'console.log("works")')).toBe('works');
  });

  test('restarts after kill -9 of its dockerd with a running container', async () => {
    const before = await start();
    const container = await runNode(before, forever);
    const pid = pidOf(await privateEngineStatus({ workspace }));
    process.kill(pid, 'SIGKILL');
    await until(async () => (await privateEngineStatus({ workspace })).state === 'stopped', limitMs);

    const engine = await start();
    const found = engine.docker.getContainer(container.id);
    expect((await found.inspect()).State.Running).toBe(false);
    await found.start();
    expect((await found.inspect()).State.Running).toBe(true);
    await found.remove({ force: true });
  });

  test('restarts after kill -9 of all its processes, with a pid file that names another process', async () => {
    const before = await start();
    const container = await runNode(before, forever);
    for (const pid of await processesLeft()) killIfRunning(pid);
    await until(async () => (await processesLeft()).length === 0, limitMs);
    writeFileSync(identity.pidFile, String(process.pid));

    const engine = await start();
    const found = engine.docker.getContainer(container.id);
    expect((await found.inspect()).State.Running).toBe(false);
    await found.start();
    await found.remove({ force: true });
  });

  test('leaves only its data when it stops, and has it after the next start', async () => {
    const engine = await start();
    await engine.docker.createNetwork({ Name: 'kept' });
    await runNode(engine, forever, {
      name: 'kept',
      HostConfig: { NetworkMode: 'kept' },
    });
    await stopPrivateEngine({ workspace });
    expect(await leftOnMachine()).toEqual(nothing);
    expect(await privateEngineStatus({ workspace })).toMatchObject({ state: 'stopped' });

    const again = await start();
    const container = again.docker.getContainer('kept');
    await container.start();
    expect((await container.inspect()).State.Running).toBe(true);
  });

  test('is waited for when it is slow, and its containers keep running', async () => {
    const engine = await start();
    const container = await runNode(engine, forever);
    const pid = pidOf(await privateEngineStatus({ workspace }));
    process.kill(pid, 'SIGSTOP');
    const started = start();
    await until(async () => (await privateEngineStatus({ workspace })).state === 'silent', limitMs);
    process.kill(pid, 'SIGCONT');
    await started;
    expect((await privateEngineStatus({ workspace })).pid).toBe(pid);
    expect((await container.inspect()).State.Running).toBe(true);
    await container.remove({ force: true });
  });

  test('is restarted, even when another engine answers', async () => {
    const other = await start(neighbour);
    await stopPrivateEngine({ workspace });
    const runtime = mkdtempSync(join(tmpdir(), 'runtime-'));
    symlinkSync(other.host.replace('unix://', ''), join(runtime, 'docker.sock'));
    vi.stubEnv('XDG_RUNTIME_DIR', runtime);
    onTestFinished(() => void vi.unstubAllEnvs());
    expect((await connectEngine({ workspace })).host).toBe(`unix://${runtime}/docker.sock`);
    const engine = await ensureEngine({ workspace, progress: () => {} });
    expect(engine.host).toBe(`unix://${identity.socket}`);
  });

  test('is not affected when another private engine is removed', async () => {
    const engine = await start();
    const other = await start(neighbour);
    expect(other.host).not.toBe(engine.host);
    const container = await runNode(engine, forever);
    await removePrivateEngine({ workspace: neighbour });
    expect((await container.inspect()).State.Running).toBe(true);
    expect(await output(engine, `fetch('${otherMachine.url}').then((r) => r.text()).then(console.log)`)).toBe(
      otherMachine.addressOfMachine,
    );
    await container.remove({ force: true });
  });

  test("never changes another engine's docker0", () => {
    expect(docker0.index()).toBe(docker0.indexAtFirst);
  });

  test('leaves nothing when it is removed, even after a kill', async () => {
    const pid = pidOf(await privateEngineStatus({ workspace }));
    process.kill(pid, 'SIGKILL');
    await removePrivateEngine({ workspace });
    expect(await leftOnMachine()).toEqual(nothing);
    expect(existsSync(identity.directory)).toBe(false);
    expect(await privateEngineStatus({ workspace })).toMatchObject({ state: 'absent' });
    // Removal is idempotent.
    await removePrivateEngine({ workspace });
  });

  test('reports why its dockerd does not start', async () => {
    await start();
    await stopPrivateEngine({ workspace });
    rmSync(identity.dataRoot, { recursive: true });
    writeFileSync(identity.dataRoot, 'not a directory');
    await expect(start()).rejects.toMatchObject({
      code: 'START_FAILED',
      message: expect.stringContaining(identity.logFile),
    });
    expect(await leftOnMachine()).toEqual(nothing);
  });
});
