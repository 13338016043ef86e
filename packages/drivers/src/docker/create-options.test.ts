import { type Published, stopSeconds } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { createOptions } from './create-options.ts';

const defaults = { image: {}, log: { Type: 'json-file' }, writableDirectories: ['/run', '/nodes'] };

function hostConfig(published: Published) {
  const spec = { image: 'x', env: {}, published };
  return createOptions('rollcall', { node: 'ha', role: 'balancer', spec, imageId: 'i' }, defaults).HostConfig;
}

it('publishes the stats page at its own address, or where it has none, as in older labels, with the rest', () => {
  const everywhere = { bind: '0.0.0.0', http: 8080, stats: 1936 };
  const statsOf = (published: Published) => hostConfig(published).PortBindings['1936/tcp'];
  expect(statsOf({ ...everywhere, statsBind: '127.0.0.1' })).toEqual([
    { HostIp: '127.0.0.1', HostPort: '1936' },
  ]);
  expect(statsOf(everywhere)).toEqual([{ HostIp: '0.0.0.0', HostPort: '1936' }]);
});

it('lets a balancer listen on port 80 where the engine reserves that for root', () => {
  expect(hostConfig({ bind: '127.0.0.1', http: 8080, stats: 1936 }).Sysctls).toEqual({
    'net.ipv4.ip_unprivileged_port_start': '0',
  });
});

it.each([
  [{}, 10],
  [{ ROLLCALL_DRAIN_SECONDS: '2m' }, 125],
  [{ ROLLCALL_DRAIN_SECONDS: '30', ROLLCALL_STOP_SECONDS: '60' }, 91],
])('a container with %j gets the time that its node may take to stop', (env, expected) => {
  expect(stopSeconds(env)).toBe(expected);
});

it('a balancer with HTTPS has its port, and the volume of the cluster', () => {
  const published = { bind: '0.0.0.0', http: 80, https: 8443, stats: 1936 };
  const spec = { image: 'x', env: {}, published };
  const { Env, HostConfig } = createOptions(
    'blue',
    { node: 'ha', role: 'balancer', spec, imageId: 'i' },
    defaults,
  );
  expect(Env).toEqual(['ROLLCALL_HTTPS=on', 'ROLLCALL_HTTPS_PORT=8443']);
  expect(HostConfig.PortBindings['443/tcp']).toEqual([{ HostIp: '0.0.0.0', HostPort: '8443' }]);
  expect(HostConfig.PortBindings).not.toHaveProperty('443/udp');
  expect(HostConfig.Binds).toEqual(['blue-certificates:/var/lib/rollcall']);
});

it('HTTP/3 has the same port by UDP', () => {
  const published = { bind: '0.0.0.0', http: 80, https: 443, stats: 1936 };
  const spec = { image: 'x', env: { ROLLCALL_QUIC: 'on' }, published };
  const { HostConfig } = createOptions(
    'blue',
    { node: 'ha', role: 'balancer', spec, imageId: 'i' },
    defaults,
  );
  expect(HostConfig.PortBindings['443/udp']).toEqual([{ HostIp: '0.0.0.0', HostPort: '443' }]);
});

it('a read-only root keeps inherited volumes and gets no tmpfs over a volume', () => {
  const spec = {
    image: 'x',
    env: {},
    readOnly: true as const,
    volumes: { '/data': '/data', '/nodes': 'n:/nodes' },
  };
  const inheritedVolumes = { '/data': 'abc:/data' };
  const node = { node: 's1', role: 'backend' as const, spec, imageId: 'i', inheritedVolumes };
  const { Volumes, HostConfig } = createOptions('blue', node, defaults);
  expect(Volumes).toEqual({ '/etc/rollcall': {} });
  expect(HostConfig.Binds).toEqual(['abc:/data', 'n:/nodes']);
  expect(HostConfig.Tmpfs).toEqual({ '/run': 'mode=1777' });
});

it.each([
  ['local', { Type: 'local', Config: { tag: 'shop' } }],
  ['syslog', { Type: 'syslog', Config: { 'syslog-facility': 'local0', tag: 'shop' } }],
  ['json-file', { Type: 'json-file', Config: { 'max-size': '10m', 'max-file': '3', tag: 'shop' } }],
])('the log driver %s inherits options only if it is the default driver', (logDriver, expected) => {
  const spec = { image: 'x', env: {}, logOptions: { tag: 'shop' }, extras: { logDriver } };
  const log = { Type: 'syslog', Config: { 'syslog-facility': 'local0' } };
  const { HostConfig } = createOptions(
    'blue',
    { node: 's1', role: 'backend', spec, imageId: 'i' },
    { ...defaults, log },
  );
  expect(HostConfig.LogConfig).toEqual(expected);
});
