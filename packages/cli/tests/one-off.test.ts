import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findTemplate } from '../src/cluster/lookup.ts';
import { SingleHostOrchestrator } from '../src/deploy/single-host.ts';
import { connect } from '../src/engine/connect.ts';
import { TerminalProgress } from '../src/output/terminal-progress.ts';
import { ClusterUnderTest } from './cluster-under-test.ts';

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
let directory: string;

beforeAll(async () => {
  stage = await Stage.open('one-off');
  cluster = await ClusterUnderTest.open(stage);
  directory = await mkdtemp(join(tmpdir(), 'rollcall-one-off-'));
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
  await rm(directory, { recursive: true, force: true });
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
    const session = { progress, signal: interrupt.signal };
    const orchestrator = new SingleHostOrchestrator(await connect(), cluster.name, session);
    const current = await orchestrator.read();
    const { spec, imageId } = findTemplate(current, 'web');
    const exitCode = orchestrator.runJob({ name: 'web-before-deploy', spec, imageId, command }, current);
    const printed = (text: string) => until(`the job to print ${text}`, () => output.includes(text));
    return { exitCode, interrupt, printed, output: () => output };
  }

  it("runs through the image's ENTRYPOINT with the service's settings, and without the gossip key", async () => {
    const script =
      'echo $PREPARED $COLOR $(id -u) $PWD $(cat /run/secrets/token /etc/rollcall/* 2>/dev/null)';
    const job = await startJob('sh', '-c', `${script}; exit 3`);
    expect(await job.exitCode).toBe(3);
    expect(job.output()).toBe('yes blue 1234 /app hunter2\n');
    expect(await oneOffs()).toEqual([]);
  });

  it('survives an interruption unseen by the cluster, and the next one waits for it', async () => {
    const nodes = await cluster.containers();
    const first = await startJob(
      'sh',
      '-c',
      'echo begun; until rm /data/go; do sleep 0.1; done 2>&-; echo first',
    );
    await first.printed('begun');
    first.interrupt.abort();
    await expect(first.exitCode).rejects.toThrow();
    const [leftover] = await oneOffs();
    expect(leftover?.State).toBe('running');
    expect((await cluster.ps()).nodes.map(({ node }) => node)).toEqual(Object.keys(nodes));

    const second = await startJob('echo', 'second');
    await second.printed('begun');
    await (await connect()).exec(nodes['s1'] ?? '', ['touch', '/data/go']);
    expect(await second.exitCode).toBe(0);
    expect(second.output()).toMatch(/begun\nfirst\n.*exited with code 0.*\nsecond\n$/);
    const scratch = leftover?.Mounts.find(({ Destination }) => Destination === '/scratch')?.Name ?? '';
    await expect(stage.docker.getVolume(scratch).inspect()).rejects.toThrow('no such volume');
  });

  it('reports a missing program with its exit code', async () => {
    const job = await startJob('/absent');
    expect(await job.exitCode).toBe(127);
    expect(await oneOffs()).toEqual([]);
  });
});
