import { expect, it, vi } from 'vitest';
import { readConfig } from './config.ts';
import { prepare } from './prepare.ts';
import { settings } from './settings.ts';

vi.mock('./own-network.ts', () => ({
  ownAddresses: () => ['172.18.0.2', '10.0.0.1', '10.0.0.12'],
  requireFree: async () => undefined,
}));
vi.mock('./node-file.ts', () => ({ writeNodeFiles: (written: unknown) => written }));

it.each([
  ['10.0.0.1', '10.0.0.1'],
  ['10.0.0.12', '10.0.0.12'],
  ['10.0.0.12:7000', '10.0.0.12'],
  ['10.0.0.123', '172.18.0.2'],
])('a node that advertises %s has the local address %s', async (advertise, address) => {
  const config = readConfig({ ROLLCALL_ADVERTISE: advertise }, settings);
  expect(await prepare({ ...config, node: 's1' })).toMatchObject({ advertise, address });
});
