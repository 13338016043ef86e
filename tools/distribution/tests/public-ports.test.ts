/** What a client on another machine reaches after `init --host`, on an engine with iptables. Each test continues the last. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AMPLE_TIME, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ContainerdHost } from './containerd-host.ts';
import { HubMirror } from './hub-mirror.ts';

const IMAGE = 'rollcall/webapp';
const BUSYBOX = '/opt/rollcall/bin/busybox';
const IPV4 = { server: '192.0.2.1', allowed: '192.0.2.7', denied: '192.0.2.8' };
const IPV6 = { server: '2001:db8::1', allowed: '2001:db8::7', denied: '2001:db8::8' };

const FILE = `name: shop
services:
  cache:
    image: ${IMAGE}
    entrypoint: [${BUSYBOX}, httpd, -f, -p, '3000', -h, /srv]
    healthcheck: { disable: true }
    stop_signal: SIGKILL
    ports: ['6379:3000']
  web:
    image: ${IMAGE}
    environment: ${JSON.stringify(AMPLE_TIME)}
    x-rollcall: { route: /, port: 3000, set: { allow-from: '${IPV4.allowed}, ${IPV6.allowed}' } }
`;

/** Sends the server a router advertisement (RFC 4861, 4.2). Node has no raw sockets. */
const ADVERTISE = `perl -MSocket=:all -e 'socket(S, AF_INET6, SOCK_RAW, IPPROTO_ICMPV6);
  setsockopt(S, IPPROTO_IPV6, IPV6_UNICAST_HOPS, 255);
  send(S, pack("C x5 n x8", 134, 9000), 0, pack_sockaddr_in6(0, inet_pton(AF_INET6, "fe80::1"), shift)) or die $!
' $(cat /sys/class/net/veth1/ifindex)`;

let stage: Stage;
let host: ContainerdHost;
let path: string;

/** The server and the client are the two ends of a veth pair. */
beforeAll(async () => {
  stage = await Stage.open('public-ports');
  host = await ContainerdHost.start(stage, ['rollcall/haproxy', IMAGE], await HubMirror.start(stage));
  const options = ['--detach', '--privileged', '--pid=host', '--no-healthcheck', '--entrypoint=sleep'];
  await host.docker('run', ...options, '--name=server', '--network=host', IMAGE, 'infinity');
  await host.docker('run', ...options, '--name=client', '--network=none', IMAGE, 'infinity');
  await shell('client', 'ip link add type veth; ip link set veth0 netns 1');
  await addAddresses('server', [`${IPV4.server}/24`]);
  await addAddresses('client', [
    `${IPV4.allowed}/24`,
    `${IPV4.denied}/24`,
    `${IPV6.allowed}/64`,
    `${IPV6.denied}/64`,
    'fe80::7/64',
  ]);
  path = join(await stage.directory(), 'compose.yaml');
  await writeFile(path, FILE);
});
afterAll(() => stage?.close());

type Machine = 'server' | 'client';

const deploy = () => host.rollcall('deploy', '--file', path, '--ready-limit', '600', '--watch', '1');
const shell = (machine: Machine, script: string) =>
  host.docker('exec', '--user=0', machine, 'sh', '-ec', `ip() { ${BUSYBOX} ip "$@"; }; ${script}`);
const routes = () => shell('server', 'ip -6 route');

async function addAddresses(machine: Machine, addresses: readonly string[]): Promise<void> {
  const link = machine === 'server' ? 'veth0' : 'veth1';
  await shell(
    machine,
    `cd /proc/sys/net/ipv6/conf/${link}; echo 0 > accept_dad; echo 0 > disable_ipv6; ip link set ${link} up
    for address in ${addresses.join(' ')}; do ip address add $address dev ${link}; done`,
  );
}

/** @returns the status of the response, or the code of the error */
function get(machine: Machine, options: object): Promise<string> {
  const script = `void http.get(${JSON.stringify({ ...options, agent: false })}, (response) => console.log(response.resume().statusCode))
    .on('error', ({ code }) => console.log(code))`;
  return host.docker('exec', machine, 'node', '-e', script);
}

/** `allow-from` can only tell the two clients apart if the balancer sees their real addresses. */
async function expectOnlyTheRoute({ server, allowed, denied }: typeof IPV4): Promise<void> {
  const from = (localAddress: string, port: number) => get('client', { host: server, port, localAddress });
  const results = [from(allowed, 80), from(denied, 80), from(allowed, 6379), from(allowed, 1936)];
  expect(await Promise.all(results)).toEqual(['200', '403', 'ECONNREFUSED', 'ECONNREFUSED']);
}

it('init reports a public port in a file that it does not edit', async () => {
  const directory = await stage.directory();
  const outside = join(await stage.directory(), 'db.yaml');
  await writeFile(outside, 'services: { db: { image: postgres, ports: [5432] } }');
  await writeFile(join(directory, 'compose.yaml'), `${FILE}include: [${outside}]`);
  const output = await host.rollcall(
    'init',
    '--file',
    join(directory, 'compose.yaml'),
    '--host',
    host.address,
  );
  expect(output.match(/service .* public on the server/g)).toEqual([
    'service db: ports makes 5432 public on the server',
  ]);
});

it('a server without IPv6 serves the route over IPv4, and other ports only to itself', async () => {
  await host.rollcall('init', '--file', path, '--host', host.address);
  const output = await deploy();
  await expectOnlyTheRoute(IPV4);
  expect(await get('server', { host: '127.0.0.1', port: 6379 })).toBe('404');
  expect(output).toContain('The host has no IPv6 address');
});

it('a dry run of a second app expects the same fallback, and plans to share the port', async () => {
  const second = join(await stage.directory(), 'compose.yaml');
  const web = { image: 'rollcall/haproxy', 'x-rollcall': { route: 'second.test', port: 80 } };
  await writeFile(
    second,
    JSON.stringify({ name: 'second', 'x-rollcall': { host: host.address, bind: 'all' }, services: { web } }),
  );
  expect(await host.rollcall('deploy', '--file', second, '--dry-run')).toMatch(/gateway +shares 80/);
});

it('a server keeps the default route that a router has advertised', async () => {
  await addAddresses('server', [`${IPV6.server}/64`, 'fe80::1/64']);
  // The server drops the route if its neighbor does not identify itself as a router (RFC 4861, 7.2.5).
  await shell('client', 'echo 1 > /proc/sys/net/ipv6/conf/veth1/forwarding');
  await shell('client', ADVERTISE);
  await until('the default route', routes, { accept: (text) => text.includes('default via') });
  const output = await deploy();
  expect(await routes()).toContain('default via');
  expect(output).toMatch(/net.ipv6.conf.veth0.accept_ra=2[\s\S]*No changes/);
});

it('with accept_ra=2, it serves the route over IPv4 and IPv6', async () => {
  await shell('server', 'echo 2 > /proc/sys/net/ipv6/conf/veth0/accept_ra');
  await deploy();
  await expectOnlyTheRoute(IPV4);
  await expectOnlyTheRoute(IPV6);
  expect(await routes()).toContain('default via');
  expect(await deploy()).toContain('No changes.');
  expect(await host.rollcall('ps', '--file', path)).not.toMatch(/Warning|Exposed/);
});
