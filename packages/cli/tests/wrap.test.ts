import {
  AMPLE_TIME,
  type ContainerOptions,
  request,
  Stage,
  type TestContainer,
  until,
  withPackages,
} from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run, succeed } from './terminal.ts';

const SERVER = '["busybox", "httpd", "-f", "-p", "8080", "-h", "/srv"]';
const PARENT = `${withPackages(['busybox', 'tini'], 'rollcall/debian:trixie')}
RUN echo hello > /srv/index.html
CMD ${SERVER}
`;

let stage: Stage;
let parent: string;
beforeAll(async () => {
  stage = await Stage.open('wrap');
  parent = await stage.image('parent', PARENT);
});
afterAll(() => stage?.close());

/** The parent with some more lines, and what `rollcall wrap` makes of that. */
async function images(name: string, ...lines: string[]) {
  const plain = await stage.image(name, [`FROM ${parent}`, 'EXPOSE 8080', ...lines].join('\n'));
  const node = `${plain}:node`;
  stage.ownImage(node);
  expect(await succeed('wrap', plain)).toBe(`${node} was built from ${plain}\n`);
  return { plain, node };
}

/** Resolves when the app responds. */
async function start(image: string, options: Partial<ContainerOptions> = {}): Promise<TestContainer> {
  const container = await stage.run({ image, env: AMPLE_TIME, ports: [8080], ...options });
  await until('the app to respond', async () => {
    return (await request(`http://127.0.0.1:${container.port(8080)}/`)).text() === 'hello\n';
  });
  return container;
}

/** Resolves when the node has found its app ready. */
async function startNode(image: string, options?: Partial<ContainerOptions>): Promise<TestContainer> {
  const node = await start(image, options);
  await until('the node to be healthy', async () => {
    return (await node.list('/run/rollcall')).includes('healthy');
  });
  return node;
}

/** What the kernel knows of the server's process, which is the oldest of its name. */
async function serverProcess(container: TestContainer) {
  const shell = async (script: string) =>
    (await container.exec(['sh', '-c', script])).stdout.trim().split('\n');
  const [pid] = await shell('grep -la "^busybox.httpd" /proc/[0-9]*/cmdline | cut -d/ -f3 | sort -n');
  const read = (script: string) => shell(`cd /proc/${pid} && ${script}`);
  return {
    variables: await read('tr "\\0" "\\n" < environ | grep -v ^HOSTNAME= | sort'),
    libraries: await read('grep -o "/.*" maps | sort -u'),
    signals: await read('grep -E "^Sig(Blk|Ign)" status'),
    limits: await read('cat limits; grep Umask status'),
    files: await until('a moment without a connection', () => read('ls fd'), {
      accept: (files) => files.length <= 4,
    }),
  };
}

describe('`rollcall wrap`', () => {
  it('makes an image whose app finds nothing of the runtime, and makes it once', async () => {
    const { plain, node } = await images(
      'leaks',
      'ENV LD_LIBRARY_PATH=/srv/lib LD_PRELOAD=libm.so.6 NODE_OPTIONS=--no-such-option PATH=/usr/bin:/srv/bin',
    );
    const [alone, inNode] = await Promise.all([
      start(plain).then(serverProcess),
      startNode(node).then(serverProcess),
    ]);
    expect(alone.libraries.join()).toContain('libm.so.6');
    expect(inNode).toEqual({
      ...alone,
      variables: [...alone.variables, 'PORT=8080', 'ROLLCALL_PORT=8080'].sort(),
    });
    expect(await succeed('wrap', plain)).toBe(`${node} is up to date\n`);
  });

  it('keeps an /init of the image, and tini', async () => {
    const { node } = await images(
      'init',
      `RUN printf '#!/bin/sh\\necho "own init"\\nexec tini -- "$@"\\n' > /init && chmod +x /init`,
      'ENTRYPOINT ["/init"]',
      `CMD ${SERVER}`,
    );
    const container = await startNode(node);
    expect(await container.logs()).toContain('own init\n');
    expect(await container.stop(), await container.logs()).toBe(0);
  });

  it('makes an image that runs with a read-only root, as a user of its own', async () => {
    const { node } = await images('read-only', 'USER 1234');
    const rejected = await stage.run({ image: node, readOnly: true });
    expect(await rejected.waitForExit()).toBe(73);
    const places = [...(await rejected.logs()).matchAll(/--tmpfs (\S+)/g)].map(([, place]) => [place, '']);
    const container = await startNode(node, { readOnly: true, tmpfs: Object.fromEntries(places) });
    expect(await container.stop(), await container.logs()).toBe(0);
  });

  it('makes a node that drains, then kills an app which ignores TERM', async () => {
    const { node } = await images('stubborn', 'ENTRYPOINT ["env", "--ignore-signal=TERM"]', `CMD ${SERVER}`);
    const container = await startNode(node, { env: { ...AMPLE_TIME, ROLLCALL_STOP_SECONDS: '1' } });
    expect(await container.stop()).toBe(70);
    expect(await container.logs()).toMatch(/"msg":"drained".*app: did not exit within 1050 ms/s);
  });

  it('names the option for an image that exposes no port', async () => {
    const { code, stderr } = await run('wrap', parent);
    expect(code).toBe(1);
    expect(stderr).toContain(`rollcall wrap ${parent} --port 8000`);
  });
});
