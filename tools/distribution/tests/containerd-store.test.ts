/** The life of a cluster on Debian's newest Docker with the containerd image store. Each test continues the last. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { recordedProgress } from '@rollcall/deploy/testing';
import { connect, connectTo, shipImage, VERSION } from '@rollcall/drivers';
import { buildImage } from '@rollcall/engine';
import { AMPLE_TIME, request, Stage, until } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { callApi } from '../../../packages/drivers/src/docker/call-api.ts';
import { ContainerdHost } from './containerd-host.ts';
import { HubMirror } from './hub-mirror.ts';
import { workspace } from './packed.ts';

const OWN_IMAGES = ['haproxy', 'webapp', 'sidecar', 'runtime', 'backup', 'monitor'].map(
  (name) => `rollcall/${name}`,
);
const PATIENCE = ['--ready-limit', '600'];
const QUICKLY = [...PATIENCE, '--watch', '1'];
const AMPLE = Object.entries(AMPLE_TIME).flatMap(([name, value]) => ['--env', `${name}=${value}`]);
const MEGABYTE = 1e6;
const BUSYBOX = '/opt/rollcall/bin/busybox';

/** An image without the runtime that responds with its version. */
const app = (version: string) => `FROM scratch
COPY --from=rollcall/runtime /opt/rollcall/bin/busybox /bin/busybox
RUN ["busybox", "sh", "-c", "busybox mkdir /srv && echo -n ${version} > /srv/index.html"]
EXPOSE 8000
CMD ["busybox", "httpd", "-f", "-p", "8000", "-h", "/srv"]
`;
const balancer = (line: string) => `FROM rollcall/haproxy\n${line}\n`;
/** An image without port holders gets no stand-in, so it only fails once the old balancer is gone. */
const BROKEN = 'ENV ROLLCALL_DRAIN_SECONDS=never\nLABEL rollcall.port-holders=absent';

/** What someone else has published under Rollcall's names. It has the directories that a wrap copies. */
const MARKED = 'FROM scratch\nCOPY Dockerfile /opt/marked\nWORKDIR /run\nWORKDIR /var/log\nCMD ["marked"]\n';

let stage: Stage;
let hub: HubMirror;
let host: ContainerdHost;
beforeAll(async () => {
  stage = await Stage.open('containerd');
  hub = await HubMirror.start(stage);
  host = await ContainerdHost.start(stage, OWN_IMAGES, hub);
  await host.build('marked', MARKED);
  for (const name of [...OWN_IMAGES, 'rollcall/webapp:other', 'rollcall/haproxy:other']) {
    await host.docker('tag', 'marked', `${hub.address}/${name}`);
    await host.docker('push', `${hub.address}/${name}`);
    await host.docker('rmi', `${hub.address}/${name}`);
  }
  await host.docker('rmi', 'marked');
  await hub.takeRequests();
});
afterEach(async () => expect(await hub.takeRequests(), 'requests to Docker Hub').toEqual([]));
afterAll(() => stage?.close());

const lines = async (...args: string[]) => (await host.docker(...args)).split('\n').filter(Boolean).sort();
const containers = () => lines('ps', '--all', '--quiet');
const imageNames = () => lines('images', '--format', '{{.Repository}}:{{.Tag}}');
const keptNames = async () => (await imageNames()).filter((name) => name.startsWith('rollcall-kept/'));
const idOf = (image: string) => host.docker('image', 'inspect', '--format', '{{.Id}}', image);

/** What enough requests for every node return. */
async function responses(): Promise<string[]> {
  const all = await Promise.all(Array.from({ length: 8 }, () => request(host.url)));
  return [...new Set(all.map((response) => response.text()))];
}

function setVariable(name: string, value: string): void {
  vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

/** As in GitHub Actions. Its first use would request BuildKit's image from the mirror. */
async function selectContainerBuilder(): Promise<void> {
  setVariable('BUILDX_CONFIG', await stage.directory());
  await host.buildx('create', '--use', '--driver', 'docker-container');
}

/** Leaves a container as version 0.1.0 does, which kept no image: a build takes the last tag, and deletes the image. */
async function loseImageOf(container: string): Promise<void> {
  const id = await host.docker('inspect', '--format', '{{.Image}}', container);
  for (const tag of (await host.client.getImage(id).inspect()).RepoTags) {
    await host.build(tag, 'FROM scratch\nCOPY Dockerfile /\n');
    await host.docker('rmi', tag);
  }
  await expect(idOf(id)).rejects.toThrow('No such image');
}

describe("Docker Hub's images with Rollcall's names", () => {
  const filesIn = (image: string) => host.docker('run', '--rm', '--entrypoint', BUSYBOX, image, 'ls', '/opt');
  const build = (content: string) => {
    const context = new Map([['Dockerfile', { content }]]);
    const request = { context, dockerfile: 'Dockerfile', tags: ['child'] as const, labels: {}, onLine() {} };
    return buildImage({ docker: host.client, host: host.address }, request);
  };

  it('are served and recorded when Docker requests them', async () => {
    await host.docker('pull', 'rollcall/webapp:other');
    await host.docker('rmi', 'rollcall/webapp:other');
    expect(await hub.takeRequests()).toEqual(['rollcall/webapp']);
  });

  it("are not the parents of Rollcall's own builds, even if one is missing", async () => {
    const before = await imageNames();
    await build(`FROM rollcall/webapp\nCOPY --from=rollcall/runtime ${BUSYBOX} /copy\n`);
    expect(await filesIn('child')).not.toContain('marked');
    await host.docker('rmi', 'child');
    await expect(build('FROM rollcall/runtime\nFROM rollcall/webapp:other')).rejects.toThrow('No such image');
    expect(await imageNames()).toEqual(before);
  });

  it('are not pulled by the supplied compose.yaml', async () => {
    setVariable('IMAGE_TAG', 'other');
    const file = ['--file', join(workspace, 'compose.yaml')];
    onTestFinished(async () => void (await host.compose(...file, 'down')));
    await expect(host.compose(...file, 'create')).rejects.toThrow('No such image');
  });

  it("are not the parents of an app's build with a docker-container builder", async () => {
    await selectContainerBuilder();
    const file = join(await stage.directory(), 'compose.yaml');
    const web = {
      build: { dockerfile_inline: 'FROM rollcall/webapp\nENV A=1' },
      'x-rollcall': { port: 3000 },
    };
    await writeFile(file, JSON.stringify({ name: 'built', services: { web } }));
    await host.rollcall('deploy', '--file', file, '--dry-run');
    expect(await filesIn('built-web')).not.toContain('marked');
    await host.docker('rmi', 'built-web');
  });
});

describe('a cluster', () => {
  it('starts from an image without the runtime', async () => {
    expect(await host.docker('info', '--format', '{{.DriverStatus}}')).toContain('io.containerd.snapshotter');
    await host.build('shop', app('one'));
    await host.build('edge', balancer('ENV VERSION=1'));
    const images = ['--image', 'shop', '--balancer-image', 'edge'];
    await host.rollcall('up', ...images, '--nodes', '1', '--bind', '0.0.0.0', ...AMPLE, ...QUICKLY);
    expect(await responses()).toEqual(['one']);
  });

  it('replaces nothing after a fully cached rebuild', async () => {
    const [before, id] = [await containers(), await idOf('shop')];
    await host.build('shop', app('one'));
    await host.build('edge', balancer('ENV VERSION=1'));
    expect(await idOf('shop')).not.toBe(id);
    await host.rollcall('up', ...QUICKLY);
    expect(await host.rollcall('deploy', 'shop', ...QUICKLY)).toContain('already');
    expect(await containers()).toEqual(before);
  });

  it('rolls a balancer back after its tag was rebuilt', async () => {
    await host.build('edge', balancer(BROKEN));
    await expect(host.rollcall('up', ...QUICKLY)).rejects.toThrow('ha was rolled back');
    expect(await responses()).toEqual(['one']);
  });

  it('rolls a balancer back whose image is gone', async () => {
    await loseImageOf('rollcall-ha');
    await expect(host.rollcall('up', ...QUICKLY)).rejects.toThrow('ha was rolled back');
    expect(await responses()).toEqual(['one']);
  });

  it('rolls a deploy back, and then scales the version that runs', async () => {
    await host.build('shop', `${app('broken')}CMD ["busybox", "false"]\n`);
    await expect(host.rollcall('deploy', 'shop', ...QUICKLY)).rejects.toThrow();
    await host.rollcall('scale', '2', ...PATIENCE);
    expect(await responses()).toEqual(['one']);
  });

  it('scales nodes whose image is gone, without copying their own files into an image', async () => {
    await loseImageOf('rollcall-s1');
    await host.rollcall('scale', '3', ...PATIENCE);
    expect(await responses()).toEqual(['one']);
    const image = await host.docker('inspect', '--format', '{{.Image}}', 'rollcall-s3');
    const inImage = (...words: string[]) =>
      host.docker('run', '--rm', '--entrypoint', 'busybox', image, ...words);
    await expect(inImage('ls', '/etc/rollcall/gossip.key')).rejects.toThrow('No such file');
    expect(await inImage('env')).not.toContain('ROLLCALL_DRAIN_SECONDS');
    await host.rollcall('scale', '1', ...PATIENCE);
  });

  it('builds no image for a release, and keeps no build cache for one that is wrapped on request', async () => {
    await host.build('shop:v3', app('v3'));
    const before = await host.usedBytes();
    await host.rollcall('deploy', 'shop:v3', ...PATIENCE, '--watch', '0');
    expect(await responses()).toEqual(['v3']);
    expect((await host.usedBytes()) - before).toBeLessThan(20 * MEGABYTE);
    await host.rollcall('wrap', 'shop:v3');
    expect((await imageNames()).filter((name) => /^(shop|rollcall-node|<none>):/.test(name))).toEqual(
      ['latest', 'v3', 'v3-node'].map((tag) => `shop:${tag}`),
    );
    const { BuildCache } = await callApi<{ BuildCache: { Description: string }[] }>(
      host.client,
      'GET',
      '/system/df',
      { type: 'build-cache' },
    );
    expect(BuildCache.filter(({ Description }) => Description.includes('--from=runtime'))).toEqual([]);
    expect(BuildCache.some(({ Description }) => Description.includes('echo -n v3'))).toBe(true);
  });

  it('releases its images when it is removed', async () => {
    const before = await host.usedBytes();
    await host.rollcall('down');
    expect(await keptNames()).toEqual([]);
    await until('the space to be freed', async () => before - (await host.usedBytes()), {
      accept: (freed) => freed > 100 * MEGABYTE,
    });
  });
});

it('an existing cluster sees the real address of an IPv6 client after --bind ::, and warns when it cannot', async () => {
  const [allowed, denied] = ['2001:db8::7', '2001:db8::8'];
  const onHost = (program: string, ...words: string[]) => {
    const options = ['--rm', '--privileged', '--user', '0', '--network', 'host', '--entrypoint', program];
    return host.docker('run', ...options, 'rollcall/webapp', ...words);
  };
  const addAddresses = [allowed, denied].map((address) => `$0 ip -6 address add ${address}/128 dev lo`);
  const script = ['echo 0 > /proc/sys/net/ipv6/conf/lo/disable_ipv6', ...addAddresses].join(' && ');
  await onHost(BUSYBOX, 'sh', '-c', script, BUSYBOX);
  const statusFor = (client: string) => {
    const options = JSON.stringify({ host: allowed, port: 8080, localAddress: client, agent: false });
    return onHost(
      'node',
      '-e',
      `http.get(${options}, (response) => console.log(response.resume().statusCode))`,
    );
  };

  onTestFinished(async () => void (await host.rollcall('down')));
  await host.rollcall('up', '--nodes', '1', '--set', `allow-from=${allowed}`, ...AMPLE, ...QUICKLY);
  const output = await host.rollcall('up', '--bind', '::', ...QUICKLY);
  expect(output.match(/^Warning.*/gm)).toEqual([expect.stringContaining('port 8080 moves to ::')]);
  await until('the setting to apply', () => statusFor(denied), { accept: (status) => status === '403' });
  expect(await statusFor(allowed)).toBe('200');

  await host.docker('network', 'disconnect', 'rollcall-ipv6', 'rollcall-ha');
  expect(await host.rollcall('ps')).toContain('Warning: the balancers have no IPv6 network');
  await host.rollcall('down');
  expect(await lines('network', 'ls', '--quiet', '--filter', 'label=rollcall.cluster')).toEqual([]);
});

describe('a project of Compose', () => {
  let directory: string;
  const file = () => ['--file', join(directory, 'compose.yaml')];
  const deploy = () => host.rollcall('deploy', '--compose', ...file(), ...QUICKLY);

  async function build(version: number): Promise<void> {
    await writeFile(join(directory, 'Dockerfile'), `FROM rollcall/webapp\nENV VERSION=${version}\n`);
    await host.compose(...file(), 'build');
  }

  beforeAll(async () => {
    directory = await stage.directory();
    const node = { environment: AMPLE_TIME, networks: { default: { aliases: ['rollcall'] } } };
    const services = {
      haproxy: { ...node, image: 'rollcall/haproxy', ports: ['8080:80'] },
      web: { ...node, build: '.' },
    };
    await writeFile(join(directory, 'compose.yaml'), JSON.stringify({ name: 'site', services }));
    await build(1);
    await host.compose(...file(), 'up', '--detach');
    await until('a response', async () => (await request(host.url)).status === 200);
  });
  afterAll(() => host.compose(...file(), 'down', '--timeout', '0'));

  it('replaces nothing after a fully cached rebuild', async () => {
    const [before, id] = [await containers(), await idOf('site-web')];
    await build(1);
    expect(await idOf('site-web')).not.toBe(id);
    expect(await deploy()).toContain('already');
    expect(await containers()).toEqual(before);
  });

  it('lists and drains nodes whose image is gone', async () => {
    await build(2);
    expect(await host.rollcall('ps', '--cluster', 'site')).toContain('site-web-1');
    await host.rollcall('drain', 'site-web-1', '--cluster', 'site');
    await host.rollcall('drain', 'site-web-1', '--undo', '--cluster', 'site');
  });

  it('deploys what `docker compose build` made', async () => {
    expect(await deploy()).toContain('web: 1 node, replaced');
    expect(await host.compose(...file(), 'exec', '-T', 'web', 'printenv', 'VERSION')).toBe('2');
  });

  async function deployWith(services: object): Promise<string> {
    const override = join(directory, 'override.yaml');
    await writeFile(override, JSON.stringify({ services }));
    return await host.rollcall('deploy', '--compose', ...file(), '--file', override, ...QUICKLY);
  }

  it.each([
    { haproxy: { image: 'rollcall/haproxy:other' } },
    { haproxy: { pull_policy: 'always' } },
    { web: { image: 'rollcall/webapp:other' } },
    { web: { pull_policy: 'build', build: { pull: true } } },
  ])('does not let Compose contact Docker Hub for %j', async (services) => {
    await expect(deployWith(services)).rejects.toThrow(/from Docker Hub|never pulled/);
  });

  it("lets Compose build only with the engine's builder", async () => {
    await selectContainerBuilder();
    expect(await deployWith({ web: { pull_policy: 'build' } })).toContain('web: 1 node');
  });
});

it('exchanges only missing layers with another engine, unless it has them in another compression', async () => {
  const [own, containerd] = await Promise.all([connect(), connectTo(host.address)]);
  const progress = recordedProgress();
  const ship = async (name: string, from = own, to = containerd) => {
    await shipImage({ from, to, id: (await from.imageId(name)) ?? '', name, title: 'it' }, { progress });
    expect(await to.imageContent(name)).toEqual(await from.imageContent(name));
    return progress.lines.at(-1);
  };
  const base = `${stage.id}-base`;
  stage.ownImage(base);
  await host.build(base, `FROM scratch\nCOPY Dockerfile /${stage.id}\n`);
  expect(await ship(base, containerd, own)).toContain('1 of 1 layer,');
  const first = await stage.image('first', `FROM ${base}\nWORKDIR /first\n`);
  expect(await ship(first)).toContain('2 of 2 layers');
  const second = await stage.image('second', `FROM ${first}\nWORKDIR /second\n`);
  expect(await ship(second)).toContain('1 of 3 layers');
  // A build needs the files of every layer.
  await host.build('third', `FROM ${second}\nWORKDIR /third\n`);
});

describe("with small substitutes for Rollcall's images", () => {
  beforeAll(async () => {
    for (const name of OWN_IMAGES) {
      const dockerfile = [
        'FROM scratch',
        `COPY --from=rollcall/runtime ${BUSYBOX} ${BUSYBOX}`,
        // A wrap copies these directories.
        'WORKDIR /run',
        'WORKDIR /var/log',
        `LABEL org.opencontainers.image.title=${name} org.opencontainers.image.version=${VERSION}`,
        `LABEL rollcall.sources=${(await stage.docker.getImage(name).inspect()).Config.Labels['rollcall.sources']}`,
      ];
      await host.build(name, dockerfile.join('\n'));
    }
  });

  it('warns when it wraps an image of another architecture', async () => {
    const foreign = process.arch === 'arm64' ? 'amd64' : 'arm64';
    const dockerfile = 'FROM scratch\nCOPY Dockerfile /app\nEXPOSE 80\nCMD ["/app"]\n';
    await host.build('foreign', dockerfile, '--platform', `linux/${foreign}`);
    expect(await host.rollcall('wrap', 'foreign')).toContain(`Warning: foreign is built for ${foreign}`);
  });

  it('saves and loads its images', async () => {
    const ids = () => host.docker('image', 'inspect', '--format', '{{.Id}}', ...OWN_IMAGES);
    const before = await ids();
    const archive = join(await stage.directory(), 'images.tar.gz');
    await host.rollcall('images', 'save', archive);
    await host.docker('rmi', ...OWN_IMAGES);
    await host.rollcall('images', 'load', archive);
    expect(await ids()).toBe(before);
  });
});
