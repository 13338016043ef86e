import { chmod, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { dockerTool, request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { appImage, ClusterUnderTest, lostDuring } from './cluster-under-test.ts';
import type { Terminal } from './terminal.ts';

/**
 * Jobs and streams last until the test ends them, and the grace period exceeds the test timeout, so a command that
 * waits for one fails its test. The tests build on each other.
 */
let stage: Stage;
let cluster: ClusterUnderTest;
let image: string;
let directory: string;

interface Changes {
  /** The version of the start-first worker. */
  readonly jobs?: number;
  /** The version of the stop-first worker. */
  readonly store?: number;
  /** The file whose existence breaks the web service. */
  readonly failsAfter?: string;
  readonly jobsGrace?: string;
}

const appFile = ({ jobs = 1, store = 1, failsAfter = '', jobsGrace = '1h' }: Changes) => `
name: ${cluster.name}
x-rollcall: { http: ${cluster.http}, stats: ${cluster.stats} }
services:
  web:
    image: ${image}
    environment: { ROLLCALL_COMMAND: node web.mjs, FAILS_AFTER: "${failsAfter}" }
    volumes: ["${directory}:/queue:ro"]
    stop_grace_period: 1h
    deploy: { replicas: 1 }
    x-rollcall: { route: /, port: 3000, check: /up }
  jobs:
    image: ${image}
    environment: { ROLLCALL_COMMAND: node worker.mjs, QUEUE: jobs, VERSION: ${jobs} }
    volumes: ["${directory}:/queue"]
    stop_grace_period: ${jobsGrace}
    deploy: { replicas: 1, update_config: { order: start-first } }
    x-rollcall: { port: none }
  store:
    image: ${image}
    environment: { ROLLCALL_COMMAND: node worker.mjs, QUEUE: store, VERSION: ${store} }
    volumes: ["${directory}:/queue", "data:/data"]
    stop_grace_period: 1h
    deploy: { replicas: 1 }
    x-rollcall: { port: none }
volumes: { data: {} }
`;

beforeAll(async () => {
  stage = await Stage.open('long-jobs');
  cluster = await ClusterUnderTest.open(stage);
  directory = await stage.directory();
  // The nodes run as another user.
  await chmod(directory, 0o777);
  image = await appImage(stage, 'long-jobs');
  vi.stubEnv('DOCKER_CONFIG', dirname(dirname(await dockerTool('docker-compose'))));
  await cluster.succeed('deploy', ...(await fileWith({})));
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await cluster?.run('down', '--volumes');
  await stage?.close();
});

async function fileWith(changes: Changes): Promise<string[]> {
  const file = join(directory, 'compose.yaml');
  await writeFile(file, appFile(changes));
  return ['--file', file];
}

const startDeploy = async (changes: Changes, watchSeconds = 0) =>
  cluster.start('deploy', ...(await fileWith(changes)), '--watch', String(watchSeconds));
const touch = (file: string) => writeFile(join(directory, file), '');
const eventsOf = async (job: string) =>
  (await readFile(join(directory, `${job}.log`), 'utf8')).trim().split('\n');
const untilEvent = (job: string, event: string) =>
  until(`${job}: ${event}`, () => eventsOf(job), { accept: (events) => events.includes(event) });
const untilPrinted = (terminal: Terminal, part: string) =>
  until(part, () => terminal.text, { accept: (text) => text.includes(part) });
const nodesOf = async (service: string) =>
  (await cluster.ps()).nodes.filter((node) => node.service === service);

async function startJob(job: string, queue: string, version = 1): Promise<void> {
  onTestFinished(() => touch(`${job}.end`));
  await touch(`${job}.${queue}`);
  await untilEvent(job, `started by ${version}`);
}

/** Ends a job, which must have run once and received one stop signal. */
async function finishJob(job: string): Promise<void> {
  await touch(`${job}.end`);
  expect(await untilEvent(job, 'finished')).toEqual(['started by 1', 'SIGTERM', 'finished']);
}

async function expectConsumer(queue: string, version: number): Promise<void> {
  const job = crypto.randomUUID();
  await touch(`${job}.end`);
  await startJob(job, queue, version);
  expect(await untilEvent(job, 'finished')).toEqual([`started by ${version}`, 'finished']);
}

async function expectRollback(deploy: Terminal): Promise<void> {
  expect(await lostDuring(cluster, () => deploy.outcome)).toContain('127.0.0.1: status 500');
  expect(await deploy.outcome).toMatchObject({ code: 1, stderr: expect.stringContaining('[BAD_RESPONSES]') });
  expect(deploy.text).not.toContain('rollback failed');
  expect((await request(`http://127.0.0.1:${cluster.http}/`)).status).toBe(200);
  expect((await cluster.ps()).problems).toEqual([]);
}

it('rolls back a bad web release while an old worker is in a job', async () => {
  await startJob('report', 'jobs');
  await expectRollback(await startDeploy({ jobs: 2, failsAfter: 'report.signaled' }, 10));
  await finishJob('report');
  await expectConsumer('jobs', 1);
});

it('rolls back a bad web release while an old node has an open stream', async () => {
  const [old] = await nodesOf('web');
  const stream = (await fetch(`http://127.0.0.1:${cluster.http}/stream`)).text();
  onTestFinished(() => touch('stream.end'));
  const deploy = await startDeploy({ failsAfter: 'drained' }, 2);
  const breaking = until('the drain', async () =>
    (await nodesOf('web')).some(({ phase }) => phase === 'draining'),
  );
  await Promise.all([expectRollback(deploy), breaking.then(() => touch('drained'))]);
  await touch('stream.end');
  expect(await stream).toMatch(/data: end\n\n$/);
  const log = await cluster.succeed('logs', String(old?.node));
  expect(log).toContain('canceling the drain');
  expect(log).not.toContain('the drain timed out');
});

it("completes a second command's rollback while a deploy waits for a leaving worker", async () => {
  const old = String((await nodesOf('jobs'))[0]?.node);
  await startJob('video', 'jobs');
  const deploy = await startDeploy({ jobs: 2 });
  await untilPrinted(deploy, 'the last job of');
  await expectConsumer('jobs', 2);
  const ps = await cluster.succeed('ps');
  expect(ps).toMatch(new RegExp(`^LEAVING .*\n${old} +running `, 'm'));
  expect(ps).not.toContain('Problems');
  expect(await cluster.succeed('logs', old, '--app')).toContain('video SIGTERM');

  await cluster.succeed('rollback');
  await expectConsumer('jobs', 1);
  await finishJob('video');
  expect((await deploy.outcome).code, deploy.text).toBe(0);
  expect(await cluster.succeed('ps')).not.toMatch(/LEAVING|Problems/);
});

it("completes a second command's rollback while a deploy waits for a stop-first worker", async () => {
  const before = await cluster.containers();
  await startJob('import', 'store');
  const deploy = await startDeploy({ store: 2 });
  await untilPrinted(deploy, 'the last job of');

  await cluster.succeed('rollback');
  expect(await deploy.outcome).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('[CLUSTER_TAKEN_OVER]'),
  });
  expect(await cluster.containers()).toEqual(before);
  expect((await cluster.ps()).problems).toEqual([]);
  await finishJob('import');
  await expectConsumer('store', 1);
});

it('starts the successor of a stop-first worker only after its job', async () => {
  await startJob('export', 'store');
  const deploy = await startDeploy({ store: 2, jobsGrace: '1s' });
  await untilPrinted(deploy, 'the last job of');
  expect((await nodesOf('store')).map(({ container }) => container?.state).sort()).toEqual([
    'created',
    'running',
  ]);
  await finishJob('export');
  expect((await deploy.outcome).code, deploy.text).toBe(0);
  await expectConsumer('store', 2);
});

it('reports a killed job with the key of the app file', async () => {
  await startJob('endless', 'jobs');
  const { stderr } = await cluster.run('scale', '0', '--service', 'jobs');
  expect(stderr).toMatch(/jobs\d+ did not exit in time and was killed.*raise stop_grace_period/);
  expect(await eventsOf('endless')).toEqual(['started by 1', 'SIGTERM']);
});

it('reports a killed job with the variable if its service has no file', async () => {
  const env = [
    'ROLLCALL_COMMAND=node worker.mjs',
    'ROLLCALL_PORT=none',
    'ROLLCALL_DRAIN_SECONDS=1',
    'QUEUE=mail',
    'VERSION=1',
  ];
  const options = ['--image', image, '-v', `${directory}:/queue`, ...env.flatMap((each) => ['-e', each])];
  await cluster.succeed('up', '--service', 'mail', '--nodes', '1', ...options);
  await startJob('newsletter', 'mail');
  const { stderr } = await cluster.run('down', '--service', 'mail');
  expect(stderr).toMatch(/mail1 did not exit in time and was killed.*raise ROLLCALL_DRAIN_SECONDS/);
});
