/** Networks and container settings, on an engine with Docker's own firewall rules. Each test continues the last. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AMPLE_TIME, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ContainerdHost } from './containerd-host.ts';
import { HubMirror } from './hub-mirror.ts';

const IMAGE = 'rollcall/webapp';
const BUSYBOX = '/opt/rollcall/bin/busybox';
const ADDRESSES = { db: '10.9.0.2', api: '10.9.0.3' };

/** Like some development servers, it exits at the end of its input. */
const API = `process.stdin.resume().on('end', () => process.exit(1));
process.on('SIGUSR2', () => process.exit(console.log('received SIGUSR2')));
http.createServer((request, response) => response.end('api')).listen(3000, process.env.HOSTNAME);`;

const file = ({ internal }: { internal: boolean }) => `name: shop
x-plain: &plain
  image: ${IMAGE}
  entrypoint: [${BUSYBOX}]
  command: [sh, -c, 'echo started; exec sleep 86400']
  healthcheck: { test: [CMD, 'true'] }
  restart: always
  stop_signal: SIGKILL
networks:
  frontend:
  backend:
    internal: ${internal}
    driver_opts: { com.docker.network.driver.mtu: 1400 }
    ipam: { config: [{ subnet: 10.9.0.0/24 }] }
volumes: { data: }
services:
  api:
    image: ${IMAGE}
    command: [node, -e, ${JSON.stringify(API)}]
    environment: ${JSON.stringify(AMPLE_TIME)}
    networks: { frontend: { aliases: [gateway] }, backend: { ipv4_address: ${ADDRESSES.api} } }
    depends_on: [db]
    links: ['db:linked']
    hostname: api.example.test
    stdin_open: true
    stop_signal: SIGUSR2
    x-rollcall: { route: /, port: 3000, before-deploy: [getent, hosts, db] }
  db:
    <<: *plain
    command: [httpd, -f, -p, '3000', -h, /srv]
    container_name: shop-database
    networks: { backend: { aliases: [primary], ipv4_address: ${ADDRESSES.db} } }
    volumes: [data:/data]
    ipc: shareable
    post_start: [{ command: [sh, -c, 'echo $$A >> hooks'], user: root, working_dir: /data, environment: { A: up } }]
    pre_stop: [{ command: [sh, -c, 'echo down >> /data/hooks'], user: root }]
  client: { <<: *plain, networks: [frontend], scale: 2 }
  exporter: { <<: *plain, network_mode: 'service:db', ipc: 'service:db', volumes_from: ['db:ro'] }
  agent: { <<: *plain, network_mode: host, pid: host, uts: host, logging: { driver: none } }
  tuned:
    <<: *plain
    network_mode: none
    annotations: { a: b }
    cgroup: host
    cpu_shares: 512
    cpu_period: 50000
    cpu_quota: 40000
    device_cgroup_rules: ['c 1:3 mr']
    devices: ['/dev/zero:/dev/blank:r']
    dns_opt: [use-vc]
    dns_search: [example.test]
    domainname: example.test
    expose: [9000/tcp]
    hostname: tuned-host
    mem_limit: 100m
    memswap_limit: 200m
    oom_score_adj: 500
    runtime: runc
    security_opt: ['seccomp:./profile.json', systempaths=unconfined]
    stdin_open: true
    tty: true
    userns_mode: host
    deploy: { mode: global, labels: { a: b }, placement: { constraints: [node.role==manager] } }
`;

const COMPARED = ['agent', 'tuned'];

let stage: Stage;
let host: ContainerdHost;
let path: string;
let composed: unknown[];

beforeAll(async () => {
  stage = await Stage.open('networks');
  host = await ContainerdHost.start(stage, ['rollcall/haproxy', IMAGE], await HubMirror.start(stage));
  const directory = await stage.directory();
  path = join(directory, 'compose.yaml');
  await writeFile(path, file({ internal: true }));
  await writeFile(join(directory, 'profile.json'), '{\r\n  "defaultAction": "SCMP_ACT_ALLOW"\r\n}');
  await host.compose('--file', path, 'up', '--detach', 'client', ...COMPARED);
  composed = await Promise.all(COMPARED.map((service) => settingsOf(`shop-${service}-1`)));
});
afterAll(() => stage?.close());

const rollcall = (command: string, ...words: string[]) => host.rollcall(command, '--file', path, ...words);
const change = (command: string, ...words: string[]) =>
  rollcall(command, ...words, '--ready-limit', '600', '--watch', '0');
const networks = async () => (await host.client.listNetworks()).filter(({ Name }) => Name.startsWith('shop'));

async function exec(service: string, ...command: string[]): Promise<string> {
  const [container] = await host.client.listContainers({
    filters: { label: [`rollcall.service=${service}`] },
  });
  return await host.docker('exec', container?.Id ?? service, ...command);
}

/** Without empty values, and without those that Rollcall adds. */
async function settingsOf(container: string): Promise<unknown> {
  const { Config, HostConfig } = await host.client.getContainer(container).inspect();
  const all = { ...Config, ...HostConfig, LogConfig: HostConfig.LogConfig?.Type };
  return Object.fromEntries(
    Object.entries(all).filter(
      ([key, value]) =>
        !/^(Labels|Image|Attach.*|StopTimeout|Entrypoint|Cmd)$/.test(key) &&
        !/^(null|false|\[]|{})$/.test(JSON.stringify(value)),
    ),
  );
}

/** Selects the hosts that respond on port 3000. The firewall drops packets, so it takes a timeout to rule one out. */
async function reachable(from: string, hosts: readonly string[], timeoutMs = 60_000): Promise<string[]> {
  const script = `setTimeout(() => process.kill(process.pid), ${timeoutMs}).unref();
    for (const host of process.argv.slice(1))
      http.get({ host, port: 3000, agent: false }, (response) => response.resume() && console.log(host)).on('error', () => {});`;
  const lines = (
    await exec(from, 'sh', '-c', '"$@" || test $? = 143', 'sh', 'node', '-e', script, ...hosts)
  ).split('\n');
  return hosts.filter((each) => lines.includes(each));
}

async function expectConnections(): Promise<void> {
  const expected = {
    api: ['db', 'primary', 'shop-database', 'linked', ADDRESSES.db],
    client: ['api', 'gateway', 'api.example.test'],
    exporter: ['127.0.0.1', 'api', ADDRESSES.api],
  };
  for (const [from, hosts] of Object.entries(expected))
    expect(await reachable(from, hosts), from).toEqual(hosts);
}

it('takes over the networks that Compose has left', async () => {
  await host.compose('--file', path, 'rm', '--stop', '--force');
  const output = await change('deploy');
  expect(output).toContain('create the internal network shop_backend');
  expect(output).toMatch(/create +client +2 containers/);
  await expectConnections();
  expect(await change('deploy')).toContain('No changes.');
});

it('a service reaches neither the names nor the addresses of another network', async () => {
  expect(await reachable('client', ['db', 'primary', ADDRESSES.db, ADDRESSES.api], 1_500)).toEqual([]);
  expect(await exec('db', BUSYBOX, 'ip', 'route')).not.toContain('default');
});

it('a plain container has the settings that Compose gives it', async () => {
  expect(await Promise.all(COMPARED.map((service) => settingsOf(`shop-${service}1`)))).toEqual(composed);
  await until('the log of a terminal', () => rollcall('logs', 'tuned1'), {
    accept: (text) => text.includes('started'),
  });
  expect(await rollcall('logs', 'agent1')).not.toContain('started');
});

it('a one-off container joins the networks of its service, without its address', async () => {
  expect(await rollcall('run', 'api', '--', 'getent', 'hosts', 'db')).toContain(ADDRESSES.db);
});

it('a container follows the one whose network it shares through a restart', async () => {
  await change('restart', 'db');
  expect(await reachable('exporter', ['127.0.0.1'])).toEqual(['127.0.0.1']);
  expect(await exec('exporter', 'cat', '/data/hooks')).toBe('up\ndown\nup');
});

it('a network changes with a deploy, and changes back with a rollback', async () => {
  const isInternal = async () => (await networks()).some(({ Internal }) => Internal);
  await writeFile(path, file({ internal: false }));
  await change('deploy');
  expect(await isInternal()).toBe(false);
  expect(await rollcall('logs', 'api', '--app')).toContain('received SIGUSR2');
  await change('rollback');
  expect(await isInternal()).toBe(true);
  await expectConnections();
});

it('down removes the networks', async () => {
  await rollcall('down', '--yes');
  expect(await networks()).toEqual([]);
});
