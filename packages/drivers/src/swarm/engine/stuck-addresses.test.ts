import { containerLabels } from '@rollcall/deploy';
import type Dockerode from 'dockerode';
import { expect, it } from 'vitest';
import { unstuckEndpoints } from './stuck-addresses.ts';

const networks = [{ network: 'back' }, { network: 'fixed', ipv4: '10.0.2.9' }, { network: 'clean' }];
const spec = { image: 'postgres', env: {}, service: 'db', extras: { networks } };
const withAddress = { Aliases: ['db'], IPAMConfig: { IPv4Address: '10.0.2.9' } };

const inspected = (Running: boolean) =>
  ({
    State: { Running },
    Config: { Labels: containerLabels('shop', { node: 'db1', role: 'plain', spec }) },
    NetworkSettings: { Networks: { back: withAddress, fixed: withAddress, manual: withAddress, clean: {} } },
  }) as unknown as Dockerode.ContainerInspectInfo;

it('drops only the addresses that nobody has requested, and keeps the aliases', () => {
  expect(unstuckEndpoints(inspected(false), 'shop')).toEqual([
    ['back', { Aliases: ['db'], IPAMConfig: {}, NetworkID: '' }],
  ]);
});

it('leaves a running container alone, whose allocated addresses look the same', () => {
  expect(unstuckEndpoints(inspected(true), 'shop')).toEqual([]);
});
