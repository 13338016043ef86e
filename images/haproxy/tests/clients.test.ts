import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect as connectByHttp2 } from 'node:http2';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { workerOf } from './backend/balancing.ts';
import { untilRouted } from './scripted/services.ts';

let cluster: Cluster;
let ha: Balancer;

/** Responds like a gRPC server: over HTTP/2 without TLS, with the status in a trailer. */
const GRPC = `const { createServer } = require('node:http2');
createServer().on('stream', (stream, headers) => {
  // A health check that times out resets its stream.
  if (stream.on('error', () => {}).closed || stream.destroyed) return;
  if (headers[':path'] === '/health') return stream.respond({ ':status': 200 }, { endStream: true });
  if (headers[':path'] === '/open') {
    return stream.respond({ ':status': 200, port: stream.session.socket.remotePort });
  }
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  stream.on('data', (chunk) => stream.write(chunk)).on('end', () => stream.end());
}).listen(3000);`;

const startGrpc = (service: string, settings: string) =>
  cluster.web(service, {
    files: { '/app/server.cjs': GRPC },
    env: {
      ROLLCALL_COMMAND: 'node /app/server.cjs',
      ROLLCALL_SERVICE: service,
      ROLLCALL_ROUTE: `${service}.localhost`,
      ROLLCALL_APP_PROTOCOL: 'h2c',
      ROLLCALL_CHECK: '/health',
      ROLLCALL_SET: settings,
    },
  });

beforeAll(async () => {
  cluster = await Cluster.open('clients', AMPLE_TIME);
  ha = await cluster.balancer('ha', { ports: [80, 443, 1936], env: { ROLLCALL_HTTPS: 'on' } });
  await Promise.all([cluster.web('s1'), startGrpc('grpc', ''), startGrpc('limited', 'max-body=1MB')]);
  await untilRouted(ha, ['s1', 'grpc', 'limited']);
});
afterAll(() => cluster?.close());

it.each(['grpc.localhost', 'limited.localhost'])('gRPC reaches %s with its trailers', async (host) => {
  const call = () =>
    new Promise<{ text: string; status: unknown }>((resolve, reject) => {
      const session = connectByHttp2(`https://127.0.0.1:${ha.container.port(443)}`, {
        servername: host,
        rejectUnauthorized: false,
      });
      session.on('error', reject);
      const headers = {
        ':method': 'POST',
        ':path': '/echo.Echo/Say',
        ':authority': host,
        te: 'trailers',
      };
      const stream = session.request({ ...headers, 'content-type': 'application/grpc' });
      let text = '';
      let status: unknown;
      stream.on('data', (chunk) => {
        text += chunk;
      });
      stream.on('trailers', (trailers) => {
        status = trailers['grpc-status'];
      });
      stream.on('error', reject).on('close', () => {
        session.close();
        resolve({ text, status });
      });
      stream.write('first ');
      stream.end('second');
    });
  const answer = await until('the call', call, { accept: ({ status }) => status !== undefined });
  expect(answer).toEqual({ text: 'first second', status: '0' });
});

it('two clients do not share a connection to an HTTP/2 app, so neither can block the other', async () => {
  const open = async () => {
    const request = get(`${ha.url}/open`, { agent: false, headers: { host: 'grpc.localhost' } });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return response;
  };
  const responses = [await open(), await open()];
  for (const response of responses) response.destroy();
  expect(responses.map(({ statusCode }) => statusCode)).toEqual([200, 200]);
  expect(new Set(responses.map(({ headers }) => headers['port'])).size).toBe(2);
});

it('server-sent events go on while another service comes, for which HAProxy reloads', async () => {
  const worker = await workerOf(ha);
  let text = '';
  const seen = () => [...text.matchAll(/^id: (\d+)\n/gm)].map(([, id]) => Number(id));
  let isOpen = true;
  const request = get(`${ha.url}/events`, (answer) => {
    answer.on('data', (chunk) => {
      text += chunk;
    });
    answer.on('close', () => {
      isOpen = false;
    });
  });
  request.on('error', () => undefined);
  await until('the first events', async () => seen().length > 2);
  await cluster.web('new1', { env: { ROLLCALL_SERVICE: 'new', ROLLCALL_ROUTE: 'new.example' } });
  await untilRouted(ha, ['new1']);
  expect(await workerOf(ha)).not.toBe(worker);
  const count = seen().length;
  await until('more events', async () => seen().length > count + 10);
  expect(isOpen).toBe(true);
  expect(seen()).toEqual(seen().map((_, index) => index + 1));
  request.destroy();
});
