import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dockerAt } from '@rollcall/docker';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DockerEngine } from './docker-engine.ts';

/** These are the responses of Podman 4.3.1, reduced to the fields that are read. */
const PODMAN: Record<string, [status: number, body: unknown]> = {
  'GET /containers/json?all=true': [
    200,
    [
      {
        Id: 'f381a2',
        Names: ['/app'],
        ImageID: 'sha256:859b90',
        Labels: null,
        Created: 1797729099,
        State: 'exited',
        Ports: [],
        NetworkSettings: { Networks: null },
        Config: null,
      },
    ],
  ],
  'GET /containers/f381a2/json': [
    200,
    { Id: 'f381a2', State: { Status: 'exited', Running: false }, HostConfig: { NetworkMode: 'host' } },
  ],
  'POST /containers/f381a2/exec': [
    500,
    {
      cause: 'container state improper',
      message: 'can only create exec sessions on running containers: container state improper',
      response: 500,
    },
  ],
};

describe('an engine that is Podman', () => {
  const directory = mkdtempSync(join(tmpdir(), 'rollcall-podman-'));
  const socket = join(directory, 'podman.sock');
  const server = createServer(({ method, url }, response) => {
    const [status, body] = PODMAN[`${method} ${url}`] ?? [404, { message: `${method} ${url}` }];
    response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
  });
  const engine = new DockerEngine(dockerAt({ DOCKER_HOST: `unix://${socket}` }), `unix://${socket}`);

  beforeEach(() => new Promise<void>((resolve) => void server.listen(socket, resolve)));
  afterEach(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });

  it("is queried for each container's network mode, and runs no command in one that has exited", async () => {
    const [app] = await engine.containers();
    expect(app).toMatchObject({ name: 'app', state: 'exited', networks: [], labels: {} });
    expect(await engine.networkMode('f381a2')).toBe('host');
    expect(await engine.exec('f381a2', ['cat', '/x'])).toBeUndefined();
  });
});

describe('requests that the engine saves', () => {
  /** @param respond returns a body, or undefined for a 404 */
  async function engineWith(respond: (url: URL) => unknown) {
    const requests: string[] = [];
    const server = createServer(({ method, url = '' }, response) => {
      const parsed = new URL(url, 'http://engine');
      const body = respond(parsed);
      requests.push(`${method} ${parsed.pathname}`);
      response.writeHead(body ? 200 : 404).end(JSON.stringify(body ?? { message: 'absent' }));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const host = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return { engine: new DockerEngine(dockerAt({ DOCKER_HOST: host }), host), requests };
  }

  it('remembers the configuration of an image ID, but neither a name nor that the image exists', async () => {
    let image: object | undefined = { Id: 'sha256:1', Config: { Env: ['V=1'] } };
    const { engine, requests } = await engineWith(() => image);
    await engine.imageVariables('app');
    expect(await engine.imageVariables('sha256:1')).toEqual({ V: '1' });
    expect(requests).toHaveLength(1);
    image = { Id: 'sha256:2', Config: { Env: ['V=2'] } };
    expect(await engine.imageVariables('app')).toEqual({ V: '2' });
    image = undefined;
    expect(await engine.imageId('sha256:1')).toBeUndefined();
  });

  it("reuses a lookup of the runtime's image until it changes an image, or 2 s have passed", async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    let lookups = 0;
    const { engine } = await engineWith(({ pathname }) =>
      pathname.endsWith('json') ? { Id: `${++lookups}` } : [],
    );
    const lookUp = () => engine.imageId('rollcall/haproxy');
    expect([await lookUp(), await lookUp()]).toEqual(['1', '1']);
    await engine.removeImage('other');
    expect(await lookUp()).toBe('2');
    vi.advanceTimersByTime(2_000);
    expect(await lookUp()).toBe('3');
  });

  it('inspects the layers of each image once, and omits an image that is gone', async () => {
    let listed = [{ Id: 'a' }, { Id: 'b' }];
    const { engine, requests } = await engineWith(({ pathname }) =>
      pathname === '/images/json' ? listed : { RootFS: { Layers: [pathname.split('/')[2]] } },
    );
    await engine.imageLayers();
    listed = [{ Id: 'b' }, { Id: 'c' }];
    const [layers] = await Promise.all([engine.imageLayers(), engine.images()]);
    expect(layers.sort()).toEqual([['b'], ['c']]);
    expect(requests.slice(3)).toEqual(['GET /images/json', 'GET /images/c/json']);
  });

  it.each([
    ['rollcall/haproxy', 2],
    ['sha256:other', 4],
  ])('takes and releases a lock from %s in %i requests', async (Id, count) => {
    const { engine, requests } = await engineWith(({ pathname, searchParams }) => {
      if (pathname === '/images/json') return [{ Id }];
      return searchParams.get('Image') === Id ? { Id: 'lock' } : undefined;
    });
    await engine.remove(String(await engine.reserve('name', {})));
    expect(requests).toHaveLength(count);
    expect(requests.at(-1)).toBe('DELETE /containers/lock');
  });
});
