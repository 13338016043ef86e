import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import { execIn } from '@rollcall/docker';
import { request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ClusterUnderTest } from './cluster-under-test.ts';

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let cluster: ClusterUnderTest;

/** No authority is asked for it. */
const HOST = 'shop.localhost';

beforeAll(async () => {
  stage = await Stage.open('cli-https');
  cluster = await ClusterUnderTest.open(stage);
});

afterAll(async () => {
  await cluster?.close();
  if (cluster) await volume().remove({ force: true });
  await stage?.close();
});

const volume = () => stage.docker.getVolume(`${cluster.name}-certificates`);

/** The fingerprint of the certificate, once a client that knows only this authority accepts it. */
async function fingerprint(ca: string): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port: Number(cluster.tcp), servername: HOST, ca });
  try {
    await once(socket, 'secureConnect');
    return socket.getPeerCertificate().fingerprint256;
  } finally {
    socket.destroy();
  }
}

/** As the note of `ps` says. */
async function authority(): Promise<string> {
  const [, path = ''] = /cat (\S+) > /.exec(await cluster.succeed('ps')) ?? [];
  return (await execIn(stage.docker.getContainer(`${cluster.name}-ha`), ['cat', path])).stdout;
}

it('up --https serves a host of this machine, with a certificate that can be trusted', async () => {
  await cluster.up('--nodes', '1', '--https', '--https-port', cluster.tcp, '--route', `/,${HOST}`);
  await until('the certificate', async () =>
    (await cluster.succeed('ps')).includes('Rollcall local CA, 364 days left'),
  );
  const ca = await authority();
  expect(await until('a connection', () => fingerprint(ca))).toMatch(/^[0-9A-F:]+$/);
});

it('down keeps the certificates for the next up', async () => {
  const ca = await authority();
  const before = await fingerprint(ca);
  expect(await cluster.succeed('down')).toContain(`are kept in the volume ${cluster.name}-certificates`);
  await cluster.up('--nodes', '1', '--https', '--https-port', cluster.tcp, '--route', `/,${HOST}`);
  expect(await until('a connection', () => fingerprint(ca))).toBe(before);
});

it('retiring the generated secret replaces it, the local CA and the certificate', async () => {
  const readSecret = async () =>
    (await execIn(stage.docker.getContainer(`${cluster.name}-ha`), ['cat', '/var/lib/rollcall/https/secret']))
      .stdout;
  const [oldSecret, oldCa] = [await readSecret(), await authority()];
  // Nothing listens on this port of the container, which keeps the balancer from contacting a public CA.
  const variables = [
    'ROLLCALL_ACME_DIRECTORY=https://127.0.0.1:9/',
    `ROLLCALL_HTTPS_OLD_SECRET=${oldSecret.trim()}`,
  ];
  await cluster.succeed('up', ...variables.flatMap((variable) => ['--balancer-env', variable]));
  await until('a certificate from the new CA', async () => fingerprint(await authority()));
  await expect(fingerprint(oldCa)).rejects.toThrow();
  expect(await readSecret()).not.toBe(oldSecret);
  await until('the note about the old account', () => cluster.succeed('ps'), {
    accept: (text) => text.includes('is not deactivated yet'),
  });
});

it('up --balancer-volume mounts custom certificates and pages, and later commands keep them', async () => {
  const [certificates, pages] = [await stage.directory(), await stage.directory()];
  const file = join(certificates, 'shop.pem');
  await promisify(execFile)('openssl', [
    ...'req -x509 -nodes -days 30 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=custom'.split(' '),
    ...['-addext', `subjectAltName=DNS:${HOST}`, '-keyout', join(certificates, 'shop.key'), '-out', file],
  ]);
  await writeFile(join(pages, 'maintenance.html'), 'Back soon');
  // The balancer does not run as the owner of these files.
  for (const path of [certificates, pages, join(certificates, 'shop.key')]) await chmod(path, 0o755);
  const mounts = [`${certificates}:/etc/rollcall/certificates:ro`, `${pages}:/etc/rollcall/pages:ro`];
  const volumes = mounts.flatMap((mount) => ['--balancer-volume', mount]);
  await cluster.succeed('up', ...volumes, '--balancer-env-rm', 'ROLLCALL_HTTPS_OLD_SECRET');

  // This replaces the balancer without naming the volumes again.
  await cluster.succeed('up', '--balancer-env', 'VERSION=2');
  const { ha } = await cluster.containers();
  await cluster.succeed('deploy', 'rollcall/webapp');
  await cluster.succeed('upgrade');
  expect((await cluster.containers())['ha']).toBe(ha);

  const custom = await readFile(file, 'utf8');
  const served = await until('the custom certificate', () => fingerprint(custom));
  expect(served).toBe(new X509Certificate(custom).fingerprint256);
  await cluster.succeed('maintenance', 'web');
  await until('the custom page', async () => (await request(`http://127.0.0.1:${cluster.http}/`)).text(), {
    accept: (page) => page.includes('Back soon'),
  });
  await cluster.succeed('maintenance', 'web', '--undo');
});

it('ps explains the redirect loop behind a CDN that connects over HTTP', async () => {
  const headers = { host: HOST, 'x-forwarded-proto': 'https' };
  for (let sent = 0; sent < 5; sent += 1)
    expect((await request(`http://127.0.0.1:${cluster.http}/`, { headers })).status).toBe(308);
  await until('the hint', () => cluster.succeed('ps'), {
    accept: (text) => text.includes(`${HOST} seems to be in a redirect loop`),
  });
});

it('up --no-https disables HTTPS, and --balancer-volume-rm unmounts one volume', async () => {
  await cluster.succeed('up', '--no-https', '--balancer-volume-rm', '/etc/rollcall/certificates');
  const { Mounts } = await stage.docker.getContainer(`${cluster.name}-ha`).inspect();
  expect(Mounts.filter(({ Type }) => Type === 'bind')).toMatchObject([
    { Destination: '/etc/rollcall/pages', RW: false },
  ]);
  const { nodes, hosts } = await cluster.ps();
  expect(nodes.find(({ node }) => node === 'ha')?.container?.published).not.toHaveProperty('https');
  expect(hosts).toEqual([]);
});
