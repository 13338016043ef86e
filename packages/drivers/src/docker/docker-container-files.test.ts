import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dockerAt } from '@rollcall/docker';
import { expect, it, onTestFinished } from 'vitest';
import { DockerEngine } from './docker-engine.ts';

/** An engine that sends these responses, in order. */
async function responding(...responses: [status: number, body: unknown][]): Promise<DockerEngine> {
  const server = createServer((_, response) => {
    const [status = 500, body] = responses.shift() ?? [];
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const host = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return new DockerEngine(dockerAt({ DOCKER_HOST: host }), host);
}

it('lists no changes for a container that has written nothing, or is gone', async () => {
  const { files } = await responding([200, null], [404, {}]);
  expect([await files.changes('a'), await files.changes('b')]).toEqual([new Map(), new Map()]);
});

it('walks a container again if a file has vanished meanwhile, but reports a lasting failure', async () => {
  const { files } = await responding(
    [500, { message: 'lstat /tmp/a: no such file or directory' }],
    [200, [{ Path: '/a', Kind: 1 }]],
  );
  expect(await files.changes('a')).toEqual(new Map([['/a', true]]));
  await expect(files.changes('a')).rejects.toMatchObject({ code: 'ENGINE_FAILED' });
});

it('takes an image that another client is removing for gone', async () => {
  const engine = await responding([500, { message: 'unrecognized image ID sha256:16a9' }]);
  await expect(engine.removeUnusedImage('a')).resolves.toBeUndefined();
});
