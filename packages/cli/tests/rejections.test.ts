import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { Stage } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { COMMAND } from '../src/output/text.ts';
import { ClusterUnderTest } from './cluster-under-test.ts';
import { run } from './terminal.ts';

let stage: Stage;
let cluster: ClusterUnderTest;

beforeAll(async () => {
  stage = await Stage.open('cli-rejections');
  cluster = await ClusterUnderTest.open(stage);
});

afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

afterEach(() => vi.unstubAllEnvs());

describe('a conflict is an error of one sentence, and nothing is changed', () => {
  afterEach(async () => expect(await cluster.leftovers()).toEqual([]));

  async function rejection(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await cluster.run('up', ...words);
    expect(code).toBe(1);
    expect(stdout).toBe('');
    return stderr;
  }

  it('a port that another program uses', async () => {
    const server = createServer().listen(Number(cluster.http), '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    expect(await rejection('--http', cluster.http, '--stats', cluster.stats)).toBe(
      `rollcall: port ${cluster.http} on 127.0.0.1 is in use by another program [PORT_TAKEN]\n` +
        '  Choose another port with --http PORT.\n',
    );
  });

  it('a port that a container uses', async () => {
    const holder = await stage.run({ image: 'rollcall/webapp', name: `${stage.id}-holder`, ports: [3000] });
    const port = String(holder.port(3000));
    expect(await rejection('--http', cluster.http, '--stats', port)).toBe(
      `rollcall: port ${port} on 127.0.0.1 is in use by the container ${stage.id}-holder [PORT_TAKEN]\n` +
        '  Choose another port with --stats PORT.\n',
    );
  });

  it("a container's name", async () => {
    const name = `${cluster.name}-s2`;
    await stage.create({ image: 'rollcall/webapp', name });
    expect(await rejection('--http', cluster.http, '--stats', cluster.stats)).toContain(
      `the name "${name}" is taken by a container (created) outside the cluster [NAME_TAKEN]`,
    );
  });

  it("a network's name", async () => {
    const network = await stage.network();
    const { http, stats } = cluster;
    const { code, stderr } = await run('up', '--cluster', network, '--http', http, '--stats', stats);
    expect(code).toBe(1);
    expect(stderr).toContain(
      `the network "${network}" exists and does not belong to this cluster [NAME_TAKEN]`,
    );
  });

  it.each(['198.51.100.7', '2001:db8::7'])(
    'the address %s, which the machine does not have',
    async (address) => {
      const { code, stderr } = await cluster.run('up', '--stats-bind', address);
      expect(code).toBe(2);
      expect(stderr).toContain(`--stats-bind ${address} is not an address of the Docker host`);
    },
  );

  it('an image that the engine does not have', async () => {
    expect(await rejection('--image', 'rollcall/absent:7')).toContain(
      'no image "rollcall/absent:7" [IMAGE_ABSENT]',
    );
  });
});

it.each([
  [['scale', '3'], 'CLUSTER_ABSENT'],
  [['deploy', 'rollcall/webapp'], 'CLUSTER_ABSENT'],
  [['drain', 's1'], 'CLUSTER_ABSENT'],
  [['why', 's1'], 'CLUSTER_ABSENT'],
  [['logs'], 'CLUSTER_ABSENT'],
])('rollcall %j reports an unknown cluster', async (words, code) => {
  const { code: exitCode, stderr } = await cluster.run(...(words as [string]));
  expect(exitCode).toBe(1);
  expect(stderr).toContain(`[${code}]`);
  expect(stderr).toContain(`rollcall up --cluster ${cluster.name}`);
});

it('ps and down succeed without a cluster', async () => {
  for (const command of ['ps', 'down']) {
    const { code, stdout, stderr } = await cluster.run(command);
    expect({ code, stdout }).toEqual({ code: 0, stdout: '' });
    expect(stderr).toContain(`there is no cluster "${cluster.name}"`);
  }
});

describe('wrong usage exits with 2 and refers to the help', () => {
  it.each([
    [[], 'a command is missing'],
    [['dance'], 'unknown command "dance"'],
    [['constructor'], 'unknown command "constructor"'],
    [['upp'], 'unknown command "upp"; did you mean up?'],
    [['stop'], `\`${COMMAND} down\`: Stop and remove a cluster`],
    [['scale'], 'NODES is missing'],
    [['scale', 'many'], 'NODES "many" is not allowed; it must be an integer from 0 to 500'],
    [['up', '--htpp', '80'], '`up` has no option --htpp; did you mean --http?'],
    [['up', '--node', '3'], '`up` has no option --node; did you mean --nodes?'],
    [['up', '-nodes', '3'], '`up` has no option -nodes; did you mean --nodes?'],
    [['up', '-z', '3'], '`up` has no option -z'],
    [['up', '3'], '`up` does not take "3"; did you mean --nodes 3?'],
    [['down', 'shop'], '`down` does not take "shop"; did you mean --service shop?'],
    [['deploy'], 'IMAGE is missing'],
    [['deploy', 'my-app', 'shop'], '`deploy` does not take "shop"; did you mean --service shop?'],
    [['deploy', 'my-app', '--file', 'compose.yaml'], '--file has no effect'],
    [['deploy', '--compose', '--service', 'shop'], '--service cannot be used with --compose'],
    [['deploy', '--compose', '--at-a-time', '2'], '--at-a-time cannot be used with --compose'],
    [['up', '--http'], '--http requires a value'],
    [['up', '--bind', '999.1.1.1'], '--bind "999.1.1.1" is not allowed; it must be an IP address'],
    [['up', '--bind', '10.0.0.300'], '--bind "10.0.0.300" is not allowed'],
    [['up', '--stats-bind', 'fe80::1%eth0'], '--stats-bind "fe80::1%eth0" is not allowed'],
    [['up', '--http', '0'], '--http "0" is not allowed; it must be an integer from 1 to 65535'],
    [['up', '--env', 'DEBUG'], '--env "DEBUG" is not allowed; it must be NAME=VALUE'],
    [['up', '--balancer-volume', '/etc/rollcall/pages'], 'it must be SOURCE:TARGET'],
    [['up', '--prefix', 'ha'], '--prefix "ha" is not allowed'],
    [['up', '--cluster', 'host'], '--cluster "host" is not allowed'],
    [['logs', '../x'], 'NODE "../x" is not allowed'],
  ])('rollcall %j', async (words, message) => {
    const { code, stdout, stderr } = await run(...words);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toContain(message);
    expect(stderr).toMatch(/\[USAGE\]\n( {2}.*\n)*$/);
    expect(stderr).toContain(`\n  See \`${COMMAND} `);
    expect(stderr).not.toContain('    at ');
  });
});

it('without an engine it exits with 69 and lists the hosts that it tried', async () => {
  vi.stubEnv('DOCKER_HOST', 'unix:///nowhere/docker.sock');
  const { code, stderr } = await run('ps');
  expect(code).toBe(69);
  expect(stderr).toContain('no engine is responding at DOCKER_HOST=unix:///nowhere/docker.sock');
  expect(stderr).not.toContain('    at ');
});

it('completes commands and their options', async () => {
  const complete = async (...words: string[]) =>
    (await run('--get-yargs-completions', 'rollcall', ...words)).stdout.split('\n');
  expect(await complete('')).toEqual(expect.arrayContaining(['up', 'scale', 'completion']));
  expect(await complete('scale', '--')).toEqual(
    expect.arrayContaining(['--ready-limit', '--cluster', '--help']),
  );
});

it('the completion script works in bash, even if the login shell is zsh', async () => {
  vi.stubEnv('SHELL', '/bin/zsh');
  expect((await run('completion')).stdout).toContain('compdef _rollcall rollcall');
  const script = `rollcall() { "$0" packages/cli/bin/rollcall.js "$@"; }
    ${(await run('completion', 'bash')).stdout}
    COMP_WORDS=(rollcall rol) COMP_CWORD=1; _rollcall; echo "$COMPREPLY"`;
  expect(execFileSync('bash', ['-c', script, process.execPath], { encoding: 'utf8' })).toBe('rollback\n');
});
