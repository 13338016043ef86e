import { once } from 'node:events';
import { Agent, get } from 'node:https';
import { connect as connectTcp } from 'node:net';
import { Duplex } from 'node:stream';
import { connect, type TLSSocket } from 'node:tls';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { balancerStatus } from './backend/balancing.ts';

let cluster: Cluster;
let ha: Balancer;

/** An app that terminates TLS itself. */
const DOCKERFILE = `FROM rollcall/webapp
USER 0:0
RUN openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 -subj /CN=the-app-itself \\
  -keyout /app/key.pem -out /app/cert.pem && chmod 644 /app/key.pem
USER 7373:7373
`;
const APP = `const fs = require('node:fs'); const [key, cert] = ['key', 'cert'].map((name) => fs.readFileSync('/app/' + name + '.pem'));
require('node:https').createServer({ key, cert }, (_, answer) => answer.end('{"host":"' + require('os').hostname() + '"}')).listen(3000);`;

beforeAll(async () => {
  cluster = await Cluster.open('tls', AMPLE_TIME);
  const image = cluster.stage.image('tls-app', DOCKERFILE);
  const env = { ROLLCALL_HTTPS: 'on', ROLLCALL_HSTS_SECONDS: '3600' };
  ha = await cluster.balancer('ha', { ports: [80, 443, 1936, 5433], env });
  const own = async (name: string, more: Record<string, string>) =>
    cluster.web(name, {
      image: await image,
      files: { '/app/server.cjs': APP },
      env: { ROLLCALL_COMMAND: 'node /app/server.cjs', ROLLCALL_SERVICE: name, ...more },
    });
  await Promise.all([
    cluster.web('site', { env: { ROLLCALL_ROUTE: '/,site.localhost' } }),
    cluster.web('db', { env: { ROLLCALL_SERVICE: 'db', ROLLCALL_ROUTE: 'tls:db.localhost:5433' } }),
    own('raw', { ROLLCALL_ROUTE: 'sni:raw.localhost:5433,sni:raw.localhost:443', ROLLCALL_CHECK: 'tcp' }),
    own('secure', { ROLLCALL_ROUTE: 'secure.localhost', ROLLCALL_APP_PROTOCOL: 'https' }),
  ]);
});
afterAll(() => cluster?.close());

/** Returns the issuer of the certificate and the app's response. */
function ask(port: number, servername: string): Promise<{ issuer: string; text: string }> {
  return new Promise((resolve, reject) => {
    const options = {
      host: '127.0.0.1',
      port: ha.container.port(port),
      servername,
      rejectUnauthorized: false,
    };
    const socket: TLSSocket = connect(options, () => {
      socket.write(`GET / HTTP/1.1\r\nhost: ${servername}\r\nconnection: close\r\n\r\n`);
    });
    const issuer = () => String(socket.getPeerCertificate().issuer?.CN);
    let text = '';
    let by = '';
    socket.on('secureConnect', () => {
      by = issuer();
    });
    socket.on('data', (chunk) => {
      text += chunk;
    });
    socket.on('error', reject).on('close', () => resolve({ issuer: by, text }));
    socket.setTimeout(30_000, () => socket.destroy(new Error('no response')));
  });
}

const untilServedBy = (port: number, host: string, node: string) =>
  until(`${node} at ${host}:${port}`, () => ask(port, host), {
    accept: ({ text }) => text.includes(`"host":"${node}"`),
  });

it('the balancer terminates TLS for a TCP service', async () => {
  expect((await untilServedBy(5433, 'db.localhost', 'db')).issuer).toBe('Rollcall local CA');
});

it('TLS is passed through to another service, on the same port and on the HTTPS port', async () => {
  expect((await untilServedBy(5433, 'raw.localhost', 'raw')).issuer).toBe('the-app-itself');
  expect((await untilServedBy(443, 'raw.localhost', 'raw')).issuer).toBe('the-app-itself');
});

it('all other hosts are still served over HTTPS, with HSTS', async () => {
  const { issuer, text } = await untilServedBy(443, 'site.localhost', 'site');
  expect(issuer).toBe('Rollcall local CA');
  expect(text).toMatch(/strict-transport-security: max-age=3600/i);
  expect(text).toMatch(/x-backend-ip/);
});

it.each(['TLSv1.2', 'TLSv1.3'] as const)('a %s session is resumed', async (maxVersion) => {
  await untilServedBy(443, 'site.localhost', 'site');
  // The agent keeps the session, but not the connection.
  const agent = new Agent({ maxVersion, servername: 'site.localhost', rejectUnauthorized: false });
  const isResumed = async () => {
    const request = get({ host: '127.0.0.1', port: ha.container.port(443), agent });
    const [response] = await once(request, 'response');
    const isReused = response.socket.isSessionReused();
    await once(response.resume(), 'end');
    return isReused;
  };
  expect([await isResumed(), await isResumed()]).toEqual([false, true]);
});

it('an app may speak HTTPS itself, with any certificate', async () => {
  await untilServedBy(443, 'secure.localhost', 'secure');
  expect((await balancerStatus(ha)).refusedClaims).toEqual([]);
});

it('a connection for an unknown host is rejected', async () => {
  await expect(ask(5433, 'other.localhost')).rejects.toThrow();
  await expect(ask(443, 'other.localhost')).rejects.toThrow();
});

it('a ClientHello whose host name claims to be longer than the message is dropped unread', async () => {
  const hello = await new Promise<Buffer>((resolve) => {
    const wire = new Duplex({ read: () => undefined, write: (chunk) => resolve(chunk) });
    connect({ socket: wire, servername: 'site.localhost' });
  });
  hello.writeUInt16BE(0xffff, hello.indexOf('site.localhost') - 2);
  const socket = connectTcp(ha.container.port(443), '127.0.0.1').on('error', () => undefined);
  const received: Buffer[] = [];
  socket.on('data', (chunk) => received.push(chunk)).write(hello);
  await new Promise((resolve) => socket.on('close', resolve));
  // Had it been routed, the TLS library would have sent an alert.
  expect(received).toEqual([]);
});
