import { expect, it } from 'vitest';
import type { FoundContainer, HostPort } from '../model/container.ts';
import { engineContainer, foundBalancer } from '../model/test-containers.ts';
import { planHolders } from './holders.ts';

const published = { bind: '0.0.0.0', http: 80, https: 443, stats: 1936 };
const at = (port: number, address = '0.0.0.0'): HostPort => ({ address, port });
const holder = ({ address, port }: HostPort) => ({
  ...engineContainer(`holder-${port}`, { published: [{ bind: address, port }] }),
  address,
  port,
});
/** Port 80 has another address, 443 is new, and 1936 stays. */
const holders = [holder(at(80, '127.0.0.1')), holder(at(1936)), holder(at(5432))];
const held = { heldPorts: [at(80), at(443), at(1936)], closedPorts: [at(80), at(443)] };

function planned(balancer: FoundContainer) {
  const { remove, create } = planHolders(balancer, holders, holders);
  return { remove: remove.map(({ port }) => port), create: create.map(({ port }) => port) };
}

it('a balancer replaces only the holders that have its ports on another address', () => {
  expect(planned({ ...foundBalancer('ha', published), ...held })).toEqual({
    remove: [80],
    create: [80, 443],
  });
});

it('a stand-in takes no port from the balancer that still serves it', () => {
  expect(planned({ ...foundBalancer('ha-next', published), ...held })).toEqual({ remove: [], create: [443] });
});

it('a balancer that publishes its own ports, such as after a rollback, gets them back', () => {
  expect(planned(foundBalancer('ha', published))).toEqual({ remove: [80, 1936], create: [] });
});

it("a balancer takes its dashboard's port from the holder of an earlier version, but its stand-in does not", () => {
  const withoutDashboard = (node: string) => ({
    ...foundBalancer(node, published),
    heldPorts: [at(80), at(443)],
  });
  expect(planned(withoutDashboard('ha'))).toEqual({ remove: [1936], create: [] });
  expect(planned(withoutDashboard('ha-next'))).toEqual({ remove: [], create: [] });
});
