import { Stage, threeFreePorts, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DockerEngine } from '../../drivers/src/docker/docker-engine.ts';
import { ClusterUnderTest, imageWith, lostDuring } from './cluster-under-test.ts';
import { run, succeed } from './terminal.ts';

/** The tests build on each other: each starts from the state that the previous one left. */
let stage: Stage;
let cluster: ClusterUnderTest;

beforeAll(async () => {
  stage = await Stage.open('cli');
  cluster = await ClusterUnderTest.open(stage);
});

afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

describe('up', () => {
  it('ends when every node serves, and prints the addresses', async () => {
    const output = await cluster.up();
    expect(output).toContain(`http://127.0.0.1:${cluster.http}/`);
    expect(output).toContain(`http://127.0.0.1:${cluster.stats}/`);
    expect(await cluster.responding()).toEqual(['s1', 's2']);
  });

  it('changes nothing the second time', async () => {
    const before = await cluster.containers();
    expect(await cluster.succeed('up')).toContain('(no changes)');
    expect(await cluster.containers()).toEqual(before);
  });

  it('starts only what was stopped', async () => {
    const before = await cluster.containers();
    await stage.docker.getContainer(`${cluster.name}-s2`).stop();
    await cluster.succeed('up');
    expect(await cluster.containers()).toEqual(before);
    await cluster.expectServedBy(['s1', 's2']);
  });

  it('replaces nodes when their environment changes', async () => {
    const before = await cluster.containers();
    await cluster.succeed('up', '--env', 'ROLLCALL_WEIGHT=50');
    const after = await cluster.containers();
    expect(Object.keys(after)).toEqual(['ha', 's3', 's4']);
    expect(after['ha']).toBe(before['ha']);
    await cluster.expectServedBy(['s3', 's4']);
  });
});

it('up rejects a second service without a route, and changes nothing', async () => {
  const before = await cluster.containers();
  const { code, stdout, stderr } = await cluster.run('up', '--service', 'shop');
  expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
  expect(stderr).toBe(
    'rollcall: shop needs a route, because all requests already go to web [ROUTE_REFUSED]\n' +
      '  Add one with --route HOST, HOST/PATH, /PATH or tcp:PORT, such as --route shop.example.com.\n',
  );
  expect(await cluster.containers()).toEqual(before);
});

it('up rejects an image that does not say where its app listens, says what to do, and changes nothing', async () => {
  const before = await cluster.containers();
  const image = await stage.image('portless', 'FROM scratch\nCMD ["/app"]\n');
  const { code, stderr } = await cluster.run('up', '--image', image);
  expect(code).toBe(1);
  expect(stderr).toContain(
    `cannot determine the app's port: the image "${image}" exposes no port [IMAGE_UNFIT]`,
  );
  expect(stderr).toContain(`rollcall up --image ${image} -e ROLLCALL_PORT=8000`);
  expect(await cluster.containers()).toEqual(before);
});

describe('ps', () => {
  it('shows the containers, and how the balancer sees them', async () => {
    // The status is up to 2 s old, and may show a removed node or an earlier request at first.
    await until('the current nodes to be shown', async () => {
      const { nodes, refused, problems } = await cluster.ps();
      expect(nodes).toMatchObject([
        { node: 'ha', role: 'balancer', phase: 'running', container: { state: 'running' } },
        { node: 's3', role: 'backend', phase: 'running', seenBy: { ha: { state: 'ready', up: true } } },
        { node: 's4', role: 'backend', phase: 'running', seenBy: { ha: { state: 'ready', up: true } } },
      ]);
      expect({ refused, problems }).toEqual({ refused: [], problems: [] });
      return true;
    });
    const s3 = /^s3 +running +rollcall\/webapp +\d+ \w+ +2 +up$/m;
    const text = await until('s3 to be shown', () => cluster.succeed('ps'), {
      accept: (seen) => s3.test(seen),
    });
    expect(text).toMatch(/^NODE +CONTAINER +IMAGE +AGE +RELEASE +AT ha$/m);
  });
});

describe('scale', () => {
  it('adds nodes like the existing ones', async () => {
    expect(await cluster.succeed('scale', '3')).toBe(`${cluster.name} now has 3 web nodes\n`);
    await cluster.expectServedBy(['s1', 's3', 's4']);
    const { Config } = await stage.docker.getContainer(`${cluster.name}-s1`).inspect();
    expect(Config.Env).toContain('ROLLCALL_WEIGHT=50');
  });

  it('removes the nodes with the highest numbers', async () => {
    await cluster.succeed('scale', '2');
    expect(Object.keys(await cluster.containers())).toEqual(['ha', 's1', 's3']);
    await cluster.expectServedBy(['s1', 's3']);
  });

  it('removes a drained node instead of the only one that serves', async () => {
    await cluster.succeed('drain', 's1');
    await cluster.succeed('scale', '1');
    expect(Object.keys(await cluster.containers())).toEqual(['ha', 's3']);
    await cluster.expectServedBy(['s3']);
  });

  it('removes all nodes', async () => {
    await cluster.succeed('scale', '0');
    expect(await cluster.responding()).toEqual(['status 503']);
  });

  it('waits for another command, which ps does not', async () => {
    // The first command holds the lock until its container may start.
    let release = () => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    const start = vi.spyOn(DockerEngine.prototype, 'start');
    start.mockImplementationOnce(async function (this: DockerEngine, id) {
      await released;
      await this.start(id);
    });
    const first = cluster.start('scale', '1');
    onTestFinished(() => {
      release();
      start.mockRestore();
    });
    await until('the first to change the cluster', () => start.mock.calls.length > 0);
    const second = cluster.start('scale', '2');
    await until('the second to wait', () => /waiting for `rollcall scale` \(/.test(second.text));
    expect((await cluster.ps()).nodes).toContainEqual(expect.objectContaining({ node: 'ha' }));
    release();
    expect(await first.outcome).toMatchObject({ code: 0, stdout: `${cluster.name} now has 1 web node\n` });
    expect(await second.outcome).toMatchObject({ code: 0, stdout: `${cluster.name} now has 2 web nodes\n` });
    expect(Object.keys(await cluster.containers())).toEqual(['ha', 's1', 's2']);
  });

  it('has kept image and environment while there were no nodes', async () => {
    await cluster.expectServedBy(['s1', 's2']);
    const { Config } = await stage.docker.getContainer(`${cluster.name}-s2`).inspect();
    expect(Config.Env).toContain('ROLLCALL_WEIGHT=50');
  });
});

it('ps shows a container that was started by hand, and its problem', async () => {
  const labels = { HostConfig: { NetworkMode: cluster.name, RestartPolicy: { Name: 'always' } } };
  const Env = ['ROLLCALL_PORT=many'];
  const name = `${stage.id}-hand`;
  const options = { name, Image: 'rollcall/webapp', Env, Labels: stage.labels, ...labels };
  const container = await stage.docker.createContainer(options);
  try {
    await container.start();
    const why = /it keeps exiting.*: ROLLCALL_PORT: "many" is not allowed; it must be /;
    // Between two attempts; it runs for a moment at each.
    const row = new RegExp(`^${name} +restarting \\(78\\), unmanaged +rollcall/webapp `, 'm');
    await until('the container and its problem', () => cluster.succeed('ps'), {
      accept: (seen) => row.test(seen) && why.test(seen),
    });
    await until('its problem', () => cluster.succeed('why', name), { accept: (seen) => why.test(seen) });
  } finally {
    await container.remove({ force: true });
  }
});

describe('logs', () => {
  it('of one node have only its lines', async () => {
    expect(await cluster.succeed('logs', 's1')).toMatch(/^\{.*"node":"s1".*"msg":"the app is ready"\}$/m);
  });

  it("of all nodes have the node's name before each line", async () => {
    const lines = (await cluster.succeed('logs', '--tail', '2', '--current')).trimEnd().split('\n');
    expect(new Set(lines.map((line) => line.split('|')[0]?.trim()))).toEqual(new Set(['ha', 's1', 's2']));
    expect(lines).toHaveLength(6);
  });

  it('fill the tail after many routine lines', async () => {
    const script = "{ echo marker; yes 'serf: [INFO] routine' | head -n 2000; } > /proc/1/fd/2";
    await succeed('exec', 'ha', '--cluster', cluster.name, '--', 'sh', '-c', script);
    await until('the lines', () => cluster.succeed('logs', 'ha', '--gossip', '--tail', 'all'), {
      accept: (log) => log.split('[INFO] routine').length > 2000,
    });
    expect(await cluster.succeed('logs', 'ha')).toContain('marker\n');
  });

  it('continue with -f until Ctrl-C', async () => {
    const terminal = cluster.start('logs', '-f', '--tail', '1');
    await until('the node to be followed', () => /^s1 \| /m.test(terminal.text));
    await cluster.succeed('drain', 's1');
    await cluster.succeed('drain', 's1', '--undo');
    await until('a new line of the node', () => /^s1 \| \{.*"msg":"drained"\}$/m.test(terminal.text));
    terminal.interrupt();
    expect(await terminal.outcome).toMatchObject({ code: 130, stderr: '' });
  });
});

describe('drain', () => {
  it('takes a node out of rotation and keeps it running', async () => {
    expect(await cluster.succeed('drain', 's1')).toBe(
      's1 is out of rotation at ha; no requests were in flight\n',
    );
    expect(await cluster.responding()).toEqual(['s2']);
    const { nodes } = await cluster.ps();
    const s1 = nodes.find(({ node }) => node === 's1');
    expect(s1).toMatchObject({ phase: 'drained', container: { state: 'running' } });
  });

  it('is undone', async () => {
    expect(await cluster.succeed('drain', 's1', '--undo')).toBe('s1 is in rotation\n');
    await cluster.expectServedBy(['s1', 's2']);
  });

  it('rejects balancers', async () => {
    expect(await cluster.run('drain', 'ha')).toMatchObject({ code: 2 });
  });
});

it('completes the names of nodes and clusters', async () => {
  const complete = async (...words: string[]) =>
    (await run('--get-yargs-completions', 'rollcall', 'drain', ...words)).stdout.split('\n').filter(Boolean);
  expect(await complete('--cluster', cluster.name, '')).toEqual(['ha', 's1', 's2']);
  expect(await complete('--cluster', '')).toContain(cluster.name);
});

describe('why', () => {
  it("has a node's event history in the order of time", async () => {
    const why = async () =>
      JSON.parse(await cluster.succeed('why', 's1', '--json')) as {
        story: { at: string; by: string; what: string }[];
        now: string;
      };
    const { story } = await until('s1 to be in rotation', why, {
      accept: ({ now }) => now === 's1 is in rotation at every balancer',
    });
    const events = story.map(({ by, what }) => `${by}: ${what}`);
    expect(events).toEqual(
      expect.arrayContaining(['engine: created', 'engine: started', 'ha: ready', 'ha: draining']),
    );
    expect(story.map(({ at }) => at)).toEqual(story.map(({ at }) => at).sort());
  });

  it('has the history of removed nodes', async () => {
    expect(await cluster.succeed('why', 's4')).toMatch(/ ha +gone /);
  });

  it('reports an unknown node', async () => {
    const { code, stderr } = await cluster.run('why', 's99');
    expect({ code, stderr }).toMatchObject({ code: 1, stderr: expect.stringContaining('[NODE_UNKNOWN]') });
  });
});

describe('deploy', () => {
  /** An app that responds as the demo app does, with a fault. */
  const app = (listen: string, more = '') =>
    `ENV ROLLCALL_COMMAND="node -e \\"require('http').createServer((_, r) => r.end(JSON.stringify({ host: 'bad' })))` +
    `.listen(${listen}); process.on('SIGTERM', process.exit); ${more}\\""`;

  /** Exits when only its own version responds at the balancer. */
  const ENDS_ALONE =
    "let n = 0; setInterval(() => require('http').get('http://ha/', (r) => r.on('data', (d) => {" +
    " n = String(d).includes('bad') ? n + 1 : 0; if (n > 5) process.exit(6); })).on('error', () => 0), 40)";

  it.each([
    [
      'works in one node, and not in the next',
      app('3000', "if (require('os').hostname() === 's4') process.exit(5)"),
      ['--watch', '1'],
      /s4 failed: its app exited with exit code 5, \d+ times \[NODE_DOWN\]/,
    ],
    [
      'listens on localhost only',
      app("3000, '127.0.0.1'"),
      [],
      /(?=[\s\S]*\[NOT_READY\])[\s\S]*localhost only/,
    ],
    [
      'never starts',
      'ENV ROLLCALL_COMMAND=absent',
      [],
      /s3 failed: its app exited with exit code 127(, \d+ times)? \[NODE_DOWN\]\n {2}Its command is not in/,
    ],
    [
      'does not become ready',
      'ENV ROLLCALL_CHECK=/absent',
      ['--ready-limit', '3'],
      /s3 did not become ready within 3 s \[NOT_READY\]/,
    ],
    [
      'has a wrong setting',
      'ENV ROLLCALL_PORT=many',
      [],
      // The engine has the exit code only until it restarts the container.
      /s3 exited (with exit code 78|and was restarted)(, \d+ times)? \[NODE_DOWN\][\s\S]*ROLLCALL_PORT/,
    ],
  ])('of an app that %s keeps the old version, and loses no request', async (_what, line, said, message) => {
    const bad = await imageWith(stage, 'bad', line);
    const before = await cluster.containers();
    const lost = await lostDuring(cluster, async () => {
      const { code, stderr } = await cluster.run('deploy', bad, ...said);
      expect(code).toBe(1);
      expect(stderr).toMatch(message);
    });
    expect(lost).toEqual([]);
    expect(await cluster.containers()).toEqual(before);
    await cluster.expectServedBy(['s1', 's2']);
  });

  it('of a bad version, interrupted and repeated, leaves only the old version', async () => {
    // This version does not fail by itself before the interruption.
    const bad = await imageWith(stage, 'bad', 'ENV ROLLCALL_CHECK=/absent');
    const before = await cluster.containers();
    const terminal = cluster.start('deploy', bad);
    await until('the first new node to be waited for', () => terminal.text.includes('waiting for s3'));
    terminal.interrupt();
    expect((await terminal.outcome).code).toBe(130);
    expect(Object.keys(await cluster.containers())).toContain('s3');
    expect((await cluster.run('deploy', bad, '--ready-limit', '1')).code).toBe(1);
    expect(await cluster.containers()).toEqual(before);
    await cluster.expectServedBy(['s1', 's2']);
  });

  it('of an app that ends when it gets all requests brings the old nodes back', async () => {
    const bad = await imageWith(stage, 'alone', app('3000', ENDS_ALONE));
    const before = await cluster.containers();
    const { code, stderr } = await cluster.run('deploy', bad, '--at-a-time', '2', '--watch', '8');
    expect(code).toBe(1);
    expect(stderr).toMatch(/s\d failed: its app exited with exit code 6/);
    expect(await cluster.containers()).toEqual(before);
    await cluster.expectServedBy(['s1', 's2']);
  });

  it('of a good version replaces all nodes and loses no request', async () => {
    const good = await imageWith(stage, 'good', 'ENV VERSION=2');
    const lost = await lostDuring(cluster, async () => {
      expect(await cluster.succeed('deploy', good, '--watch', '1')).toBe(`2 web nodes now run ${good}\n`);
    });
    expect(lost).toEqual([]);
    await cluster.expectServedBy(['s3', 's4']);
    expect(await cluster.succeed('deploy', good)).toBe(`2 web nodes already run ${good}\n`);
  });
});

describe('beside another cluster', () => {
  let other: ClusterUnderTest;
  beforeAll(async () => {
    other = await ClusterUnderTest.open(stage, '-b');
  });
  afterAll(() => other?.close());

  it('the clusters are separate, and each balancer has its own ports', async () => {
    await other.up('--nodes', '1', '--balancers', '2', '--prefix', 'w');
    const { nodes } = await until('both balancers to see the node', () => other.ps(), {
      accept: ({ nodes }) => ['ha', 'ha2'].every((balancer) => nodes[2]?.seenBy[balancer]?.up),
    });
    expect(nodes.map(({ node }) => node)).toEqual(['ha', 'ha2', 'w1']);
    for (const { container } of nodes.slice(0, 2)) {
      expect(await other.responding(String(container?.published?.http))).toEqual(['w1']);
    }
    await cluster.expectServedBy(['s3', 's4']);
  });

  it('deploy of a single node loses no request at either balancer', async () => {
    const image = await imageWith(stage, 'single', 'ENV VERSION=3');
    expect(await lostDuring(other, () => other.succeed('deploy', image))).toEqual([]);
    expect(await other.responding(other.http)).toEqual(['w2']);
  });

  it('down removes one cluster completely and does not change the other', async () => {
    const before = await cluster.containers();
    await other.succeed('down');
    expect(await other.leftovers()).toEqual([]);
    expect(await cluster.containers()).toEqual(before);
    await cluster.expectServedBy(['s3', 's4']);
  });
});

it('Ctrl-C stops the command, and the nodes keep serving', async () => {
  const terminal = cluster.start('up', '--env', 'ROLLCALL_CHECK=/absent');
  await until('the first new node to be waited for', () => terminal.text.includes('waiting for s'));
  terminal.interrupt();
  const { code, stderr } = await terminal.outcome;
  expect(code).toBe(130);
  expect(stderr).toContain('interrupted; running containers are left as they are [INTERRUPTED]');
  await cluster.expectServedBy(['s3', 's4']);
});

it("up after Ctrl-C can use the ports of the cluster's own balancer", async () => {
  const [http = '', stats = ''] = await threeFreePorts();
  const words = ['--env', 'ROLLCALL_WEIGHT=50', '--http', http, '--stats', stats];
  const terminal = cluster.start('up', ...words);
  await until('the old balancer to be gone', () => terminal.text.includes('removed (ports: http '));
  terminal.interrupt();
  expect((await terminal.outcome).code).toBe(130);
  expect(await cluster.succeed('up', ...words)).toContain(`http://127.0.0.1:${http}/`);
  await cluster.expectServedBy(['s3', 's4'], http);
});

it('up can return to the state before an interruption, and keeps the nodes that serve', async () => {
  const { s3, s4 } = await cluster.containers();
  await cluster.succeed('up', '--env', 'ROLLCALL_WEIGHT=50');
  expect(await cluster.containers()).toEqual({ ha: expect.any(String), s3, s4 });
});
