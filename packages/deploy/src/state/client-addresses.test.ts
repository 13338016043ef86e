import { expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import { parsePlatform } from '../engine/platform.ts';
import { foundBalancer } from '../model/test-containers.ts';
import { clientAddressWarnings } from './client-addresses.ts';

const linux = {
  OperatingSystem: 'Debian GNU/Linux 13 (trixie)',
  SecurityOptions: ['name=seccomp,profile=builtin'],
};
const podman = { Version: '5.4.2', Components: [{ Name: 'Podman Engine' }] };
const ENGINES = {
  'Docker 27': parsePlatform(linux, { Version: '27.0.1' }),
  'Docker 26': parsePlatform(linux, { Version: '26.1.5+dfsg1' }),
  'Docker Desktop': parsePlatform({ OperatingSystem: 'Docker Desktop' }, { Version: '28.5.1' }),
  'rootless Docker': parsePlatform({ SecurityOptions: ['name=rootless'] }, { Version: '28.5.1' }),
  Podman: parsePlatform(linux, podman),
};

async function warnings(name: keyof typeof ENGINES, bind: string, networks = ['blue', 'blue-ipv6']) {
  const engine = { platform: async () => ENGINES[name] } as Engine;
  const balancer = { ...foundBalancer('ha', { bind, http: 80, stats: 1936 }), networks };
  return (await clientAddressWarnings({ name: 'blue', engine, containers: [balancer] })).map(String);
}

it.each([
  ['Docker 27', '::'],
  ['Docker 26', '0.0.0.0'],
  ['Docker 26', '::1'],
  ['Docker Desktop', '127.0.0.1'],
  ['Podman', '::'],
] as const)('does not warn on %s with --bind %s', async (engine, bind) => {
  expect(await warnings(engine, bind)).toEqual([]);
});

it.each([
  ['Docker 26', '2001:db8::1', '"ip6tables"'],
  ['Docker Desktop', '0.0.0.0', 'Use Docker Engine on Linux'],
  ['rootless Docker', '192.0.2.1', 'port driver'],
] as const)('warns on %s with --bind %s', async (engine, bind, remedy) => {
  expect(await warnings(engine, bind)).toEqual([expect.stringContaining(remedy)]);
});

it('warns about a balancer that was created without the IPv6 network', async () => {
  expect(await warnings('Docker 27', '::', ['blue'])).toEqual([expect.stringContaining('`rollcall up`')]);
});
