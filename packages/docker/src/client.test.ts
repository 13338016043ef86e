import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { engineAt } from './find-engine.ts';
import { progressError } from './images.ts';

/** Connects to an engine that gives the same response to every request. */
async function connectTo(body: object) {
  const paths: unknown[] = [];
  const server = createServer((request, response) => {
    paths.push(request.url);
    response.end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { ...(await engineAt(`tcp://127.0.0.1:${(server.address() as AddressInfo).port}`)), paths };
}

it.each([
  ['1.12', '1.41', '1.41'],
  ['1.44', '1.55', '1.51'],
  ['1.60', '1.100', '1.60'],
])('an engine with the APIs %s to %s is called with %s', async (MinAPIVersion, ApiVersion, expected) => {
  const { docker, paths } = await connectTo({ MinAPIVersion, ApiVersion });
  await docker.info();
  expect(paths).toEqual(['/version', `/v${expected}/info`]);
});

it.each([
  [{ errorDetail: { message: 'no space' } }, 'no space'],
  [{ error: 'no space' }, 'no space'],
  [{ errorDetail: { code: 1 } }, 'the engine gave no reason'],
  [{ status: 'Done' }, undefined],
])('the progress event %j is the error %j', async (event, expected) => {
  const { docker } = await connectTo(event);
  expect(await progressError(docker, await docker.pull('shop'))).toBe(expected);
});
