import {
  AMPLE_TIME,
  type ContainerOptions,
  request,
  Stage,
  type TestContainer,
  until,
  withPackages,
} from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ClusterUnderTest } from './cluster-under-test.ts';
import { succeed } from './terminal.ts';

/** nginx daemonizes, and is the reverse proxy for the app's main process. */
const NGINX = `${withPackages(['busybox-static', 'nginx', 'sudo'], 'rollcall/debian:trixie')}
RUN echo hello > /srv/index.html && echo 'nobody ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/nobody
RUN echo 'pid /tmp/nginx.pid; error_log /tmp/nginx.log; events {} http { access_log off; \\
  client_body_temp_path /tmp/1; proxy_temp_path /tmp/2; fastcgi_temp_path /tmp/3; uwsgi_temp_path /tmp/4; \\
  scgi_temp_path /tmp/5; server { listen 8080; location / { proxy_pass http://127.0.0.1:8000; } } }' > /etc/nginx/nginx.conf
EXPOSE 8080
CMD ["sh", "-c", "nginx && exec busybox httpd -f -p 8000 -h /srv"]
`;

const BUSYBOX = '/opt/rollcall/bin/busybox';
const APP = '/run/rollcall/scandir/app';
/** Takes memory until it is killed. */
const HOG = 'tail /dev/zero';

let stage: Stage;
let nginx: string;

beforeAll(async () => {
  stage = await Stage.open('crashes');
  nginx = await stage.image('nginx', NGINX);
  await wrap(nginx);
});
afterAll(() => stage?.close());

async function wrap(image: string): Promise<string> {
  stage.ownImage(`${image}:node`);
  await succeed('wrap', image);
  return `${image}:node`;
}

async function start({ env, ...options }: Partial<ContainerOptions> = {}): Promise<TestContainer> {
  const node = await stage.run({
    image: `${nginx}:node`,
    env: { ...AMPLE_TIME, ...env },
    ports: [8080],
    ...options,
  });
  onTestFinished(async () => void (await node.stop()));
  return node;
}

const untilServing = (node: TestContainer) =>
  until(
    'the app to respond',
    async () => (await request(`http://127.0.0.1:${node.port(8080)}/`)).text() === 'hello\n',
  );

/** The IDs of the processes whose command line matches. */
async function pids(node: TestContainer, pattern: RegExp): Promise<number[]> {
  const { stdout } = await node.exec([BUSYBOX, 'ps', '-o', 'pid,args']);
  const processes = [...stdout.matchAll(/^ *(\d+) (.*)$/gm)];
  return processes.filter(([, , command = '']) => pattern.test(command)).map(([, pid]) => Number(pid));
}

async function crash(node: TestContainer): Promise<void> {
  const appPid = async () => Number((await node.exec(['/opt/rollcall/bin/s6-svstat', '-p', APP])).stdout);
  const before = await appPid();
  await node.exec([BUSYBOX, 'kill', '-9', String(before)]);
  await until('the app to restart', appPid, { accept: (pid) => pid > 0 && pid !== before });
}

describe('a crash of the app', () => {
  const tmpfs = { '/tmp': '', '/run/rollcall': '', '/var/log/rollcall': '' };

  it.each<[string, Partial<ContainerOptions>]>([
    ['as root', {}],
    ['as another user, with a read-only root', { user: '1234', readOnly: true, tmpfs }],
  ])('stops a daemonized nginx before the restart, and nothing else: %s', async (_how, options) => {
    const node = await start(options);
    await untilServing(node);
    await node.exec(['sh', '-c', 'setsid sleep 1001 > /dev/null 2>&1 &']);
    const bystanders = () => pids(node, /^sleep 1001|serf agent|handler\/dist\/main/);
    const others = await until('the other processes', bystanders, { accept: ({ length }) => length === 3 });
    const old = await pids(node, /^nginx: /);
    expect(old).toHaveLength(2);

    await crash(node);

    expect((await pids(node, /./)).filter((pid) => old.includes(pid))).toEqual([]);
    await untilServing(node);
    expect(await bystanders()).toEqual(others);
    expect(await node.logs()).not.toContain('Address already in use');
  });

  it('kills a daemon that ignores SIGTERM and has no environment, in an image from scratch', async () => {
    const script =
      "(trap '' TERM; /busybox env -i /busybox setsid /busybox sleep 1002 &); exec /busybox sleep 1003";
    const image = await stage.image(
      'scratch',
      `FROM scratch\nCOPY --from=${nginx} /usr/bin/busybox /\nUSER 1234\nEXPOSE 8080\nCMD ["/busybox", "sh", "-c", "${script}"]`,
    );
    const node = await start({ image: await wrap(image) });
    const daemon = await until('the daemon', async () => (await pids(node, /^\S*busybox sleep 1002/))[0]);
    await crash(node);
    expect(await pids(node, /./)).not.toContain(daemon);
  });

  it('stops the container if a process of another user survives', async () => {
    const command = 'sh -c "sudo nginx && exec busybox httpd -f -p 8000 -h /srv"';
    const node = await stage.run({
      image: `${nginx}:node`,
      user: 'nobody',
      env: { ...AMPLE_TIME, ROLLCALL_COMMAND: command },
      ports: [8080],
    });
    await untilServing(node);
    await node.exec(['/opt/rollcall/bin/s6-svc', '-k', APP]);
    expect(await node.waitForExit()).toBe(70);
    expect(await node.logs()).toContain('app: left a process of another user behind');
  });
});

it('an app in a crash loop is not ready until it stays up', async () => {
  const script = 'nginx; test -e /tmp/repaired && exec sleep 1000; sleep 1; exit 1';
  const node = await start({ env: { ROLLCALL_COMMAND: `sh -c "${script}"` } });
  const status = async () => JSON.parse((await node.readFile('/run/rollcall/status.json')) ?? '{}');
  await until('the crash loop to be reported', status, {
    accept: ({ problem, roleStatus }) => /crash loop/.test(problem) && roleStatus.state === 'starting',
  });
  await node.exec(['touch', '/tmp/repaired']);
  await until('the node to be ready', status, { accept: ({ roleStatus }) => roleStatus.state === 'ready' });
});

describe('an out-of-memory kill', () => {
  const NAMED = 'it ran out of memory (limit: 128 MiB): the kernel killed';
  let cluster: ClusterUnderTest;

  beforeAll(async () => {
    cluster = await ClusterUnderTest.open(stage);
    await cluster.up('--image', nginx, '--nodes', '1', '--memory', '128m');
  });
  afterAll(() => cluster?.close());

  it('is named by `ps`, `why` and the log, even if the app keeps running', async () => {
    const container = stage.docker.getContainer((await cluster.containers())['s1'] ?? '');
    await (await container.exec({ Cmd: HOG.split(' ') })).start({ Detach: true });
    await until('`ps` to name it', async () => (await cluster.succeed('ps')).includes(NAMED));
    expect(await cluster.succeed('why', 's1')).toContain(NAMED);
    await until('the log to name it', async () => (await cluster.succeed('logs', 's1')).includes(NAMED));
  });

  it('is named by a deploy that fails from it', async () => {
    const { code, stderr } = await cluster.run('up', '--env', `ROLLCALL_COMMAND=${HOG}`);
    expect(code).toBe(1);
    expect(stderr).toMatch(/failed: its app exited with signal SIGKILL.*; it ran out of memory/);
    expect(stderr).toContain('--memory');
  });
});
