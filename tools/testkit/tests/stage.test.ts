import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { request, Stage, type TestContainer, until } from '../src/index.ts';
import { OWNER_LABEL, STAGE_LABEL } from '../src/labels.ts';
import { ownerOf } from '../src/owner.ts';

const SERVER = `
  const http = require('node:http');
  console.log(JSON.stringify({ service: 'web', said: process.env.GREETING }));
  console.error('to the other stream');
  process.on('SIGTERM', () => process.exit(7));
  http.createServer((request, response) => request.pipe(response)).listen(3000);`;

describe('a stage', () => {
  let stage: Stage;
  let image: string;
  let web: TestContainer;

  beforeAll(async () => {
    stage = await Stage.open('testkit');
    image = await stage.nodeImage();
    web = await stage.run({
      image,
      hostname: 'web',
      env: { GREETING: 'hello' },
      cmd: ['node', '/srv/server.js'],
      ports: [3000],
      network: await stage.network(),
      aliases: ['greeter'],
      tmpfs: { '/scratch': 'mode=1777' },
      user: '7373:7373',
      files: { '/srv/server.js': SERVER, '/srv/secret': { content: 'x', mode: 0o600, uid: 7373, gid: 7373 } },
      memory: 256 * 1024 * 1024,
      ulimits: { nofile: 512 },
    });
    await until('the server to answer', () => request(`http://127.0.0.1:${web.port(3000)}/`));
  });
  afterAll(() => stage.close());

  it('answers through the published port, on a new connection for each request', async () => {
    const body = 'x'.repeat(100_000);
    const answer = await request(`http://127.0.0.1:${web.port(3000)}/`, { method: 'POST', body });
    expect(answer.status).toBe(200);
    expect(answer.text()).toBe(body);
    expect(answer.headers.connection).toBe('close');
  });

  it('runs commands, and returns the exit code and each stream', async () => {
    const result = await web.exec(['sh', '-c', 'id -u; hostname; ulimit -n; echo oops >&2; exit 3']);
    expect(result).toMatchObject({ exitCode: 3, stdout: '7373\nweb\n512\n', stderr: 'oops\n' });
    expect((await web.exec(['id', '-u'], { user: '0' })).stdout).toBe('0\n');
  });

  it('a container is reached by its aliases and its address', async () => {
    const script = `fetch(process.argv[1], { method: 'POST', body: 'hi' }).then((r) => r.text()).then(console.log)`;
    for (const host of ['greeter', web.address]) {
      expect((await web.exec(['node', '-e', script, `http://${host}:3000/`])).stdout).toBe('hi\n');
    }
  });

  it('builds an image, and starts it in the network of another container', async () => {
    const own = await stage.image('own', `FROM ${image}\nRUN echo built > /built`);
    const beside = await stage.run({
      image: own,
      network: `container:${web.id}`,
      cmd: ['sleep', 'infinity'],
    });
    expect(await beside.readFile('/built')).toBe('built\n');
    expect((await beside.exec(['hostname'])).stdout).toBe('web\n');
  });

  it('reads and writes files, with their owner and mode', async () => {
    await web.writeFiles({ '/srv/later/note.txt': 'written while it runs' });
    expect(await web.readFile('/srv/later/note.txt')).toBe('written while it runs');
    expect(await web.readFile('/srv/absent')).toBeUndefined();
    await web.exec(['sh', '-c', 'echo kept > /scratch/note']);
    expect(await web.readFile('/scratch/note')).toBe('kept\n');
    expect((await web.exec(['stat', '-c', '%u:%g %a', '/srv/secret'])).stdout).toBe('7373:7373 600\n');
  });

  it('returns the logs of both streams, and the JSON lines of a service', async () => {
    await until('both lines', () => web.logs(), {
      accept: (logs) => logs.includes('to the other stream\n') && logs.includes('"hello"}\n'),
    });
    expect(await web.logsJson('web')).toEqual([{ service: 'web', said: 'hello' }]);
    expect(await web.logsJson('other')).toEqual([]);
  });

  it('writes to the input of a container and follows its output', async () => {
    const cat = await stage.create({ image, cmd: ['cat'], attachable: true });
    const { input, output } = await cat.attach();
    await cat.start();
    input.end('one\ngrün\n');
    const lines: string[] = [];
    for await (const { text } of output) lines.push(text);
    expect(lines).toEqual(['one', 'grün']);
    expect(await cat.waitForExit()).toBe(0);
  });

  it('pauses, restarts and stops a container, and returns its exit code', async () => {
    const script = 'trap "exit 9" TERM; echo ready; while :; do sleep 0.1; done';
    const own = await stage.run({ image, cmd: ['sh', '-c', script] });
    const ready = (times: number) =>
      until(`start ${times}`, async () => (await own.logs()).split('ready').length > times);
    await ready(1);
    await own.pause();
    expect((await own.inspect()).State.Status).toBe('paused');
    await own.unpause();
    await own.restart();
    await ready(2);
    expect(await own.health()).toBe('none');
    expect(await own.stop()).toBe(9);
    expect(await own.stop()).toBe(9);
    await own.start();
    await own.kill();
    expect(await own.waitForExit()).toBe(137);
    expect(await own.readFile('/etc/debian_version')).toMatch(/^13/);
    expect(await own.readFile('/absent')).toBeUndefined();
    await expect(own.exec(['true'])).rejects.toThrow('is not running');
  });
});

describe('what a stage made', () => {
  it('is removed when the stage is closed', async () => {
    const stage = await Stage.open('testkit');
    await stage.run({ image: 'rollcall/os', cmd: ['sleep', 'infinity'], network: await stage.network() });
    const directory = await stage.directory();
    await stage.close();

    const filters = { label: [`${STAGE_LABEL}=${stage.id}`] };
    expect(await stage.docker.listContainers({ all: true, filters })).toEqual([]);
    expect(await stage.docker.listNetworks({ filters })).toEqual([]);
    expect(existsSync(directory)).toBe(false);
  });

  it('is removed by the next stages when its process was killed, even if they open at the same time', async () => {
    const { docker } = await Stage.open('testkit');
    // The owner lives until everything is created, as the stages of other test files remove leftovers at any moment.
    const owner = spawn('sleep', ['600']);
    onTestFinished(() => void owner.kill());
    await once(owner, 'spawn');
    const Labels = { [STAGE_LABEL]: 'testkit-dead', [OWNER_LABEL]: ownerOf(owner.pid ?? 0) };
    const left = await docker.createContainer({ Image: 'rollcall/os', Cmd: ['true'], Labels });
    const { Id } = await left.commit();
    owner.kill('SIGKILL');
    await once(owner, 'exit');

    await Promise.all(Array.from({ length: 4 }, () => Stage.open('testkit')));

    // A stage does not wait for a removal that another test file has begun.
    await until('the container to be gone', () => left.inspect().then(({ State }) => State.Status, String), {
      accept: (seen) => seen.includes('No such container'),
    });
    await expect(docker.getImage(Id).inspect()).rejects.toThrow(/no such image/i);
  });
});

describe('request', () => {
  it('fails within its limit against a port that accepts and never answers', async () => {
    const silent = createServer().listen(0, '127.0.0.1');
    await until('the port', () => silent.address());
    const { port } = silent.address() as { port: number };
    await expect(request(`http://127.0.0.1:${port}/`, { limitMs: 50 })).rejects.toMatchObject({
      code: 'NO_ANSWER',
      message: `GET http://127.0.0.1:${port}/: no complete response within 50 ms`,
    });
    silent.close();
  });
});
