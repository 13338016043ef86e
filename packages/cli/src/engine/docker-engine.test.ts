import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dockerAt } from '@rollcall/docker';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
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
