import type { Spec } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { portOptions } from './balancer-ports.ts';

const CURRENT = { Labels: { 'rollcall.port-holders': 'supported' } };
const first = { bind: '0.0.0.0', http: 80, https: 443, stats: 1936, statsBind: '127.0.0.1', tcp: { 22: 22 } };
const second = { ...first, http: 81, https: 444, stats: 1937, tcp: { 22: 23 } };
const env = { ROLLCALL_QUIC: 'on', ROLLCALL_ACME_DNS: 'on' };

function options(node: string, more: Partial<Spec>, image = CURRENT, canBind = false) {
  const spec = { image: 'x', env, ...more };
  const { bindings, variables } = portOptions(
    'c',
    { node, role: 'balancer', spec, imageId: 'i' },
    image,
    canBind,
  );
  return { own: Object.keys(bindings), held: variables.ROLLCALL_HELD_PORTS };
}

it('the first balancer and its stand-in have holders for TCP, and only the first publishes the rest', () => {
  const held = '22=0.0.0.0:22,80=0.0.0.0:80,443=0.0.0.0:443,1936=127.0.0.1:1936';
  expect(options('ha', { published: first })).toEqual({ own: ['443/udp', '53/udp', '53/tcp'], held });
  expect(options('ha-next', { published: first })).toEqual({ own: [], held });
});

it('another balancer publishes its ports, and accepts the clients of the first', () => {
  expect(options('ha2', { published: second, sharedPorts: first })).toEqual({
    own: ['22/tcp', '80/tcp', '443/tcp', '1936/tcp', '443/udp'],
    held: '22=0.0.0.0:22,80=0.0.0.0:80,443=0.0.0.0:443',
  });
});

it('an earlier image publishes its ports, and gets no variable that it would reject', () => {
  const earlier = { Labels: {} } as typeof CURRENT;
  expect(options('ha', { published: first, env: {} }, earlier)).toEqual({
    own: ['22/tcp', '80/tcp', '443/tcp', '1936/tcp'],
  });
  expect(options('ha2', { published: second, sharedPorts: first }, earlier).held).toBeUndefined();
});

it('on one host, only a dashboard that others can reach has a holder', () => {
  const onHost = (node: string, statsBind: string) =>
    options(node, { published: { ...first, statsBind }, env: {} }, CURRENT, true);
  const held = '22=0.0.0.0:22,80=0.0.0.0:80,443=0.0.0.0:443';
  expect(onHost('ha', '127.0.0.1')).toEqual({ own: ['1936/tcp'], held });
  expect(onHost('ha-next', '127.0.0.1')).toEqual({ own: [], held });
  expect(onHost('ha', '10.0.0.1')).toEqual({ own: [], held: `${held},1936=10.0.0.1:1936` });
});
