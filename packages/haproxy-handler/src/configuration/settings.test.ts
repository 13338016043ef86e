import { readConfig } from '@rollcall/handler';
import { expect, it } from 'vitest';
import { variables } from '../variables.ts';
import { configurationSettings } from './settings.ts';

const warned: string[] = [];
const log = { debug() {}, info() {}, error() {}, warn: (_: object, line: string) => void warned.push(line) };
const settingsOf = (environment: Record<string, string>, drainSeconds = '') =>
  configurationSettings(readConfig(environment, variables), log, undefined, {
    ROLLCALL_DRAIN_SECONDS: drainSeconds,
  });

it('old connections have no limit by default', async () => {
  expect(await settingsOf({}, '300')).toMatchObject({ hardStopSeconds: 0 });
  expect(await settingsOf({ ROLLCALL_HARD_STOP_SECONDS: '60' })).toMatchObject({ hardStopSeconds: 60 });
});

it('the limit is never shorter than a drain, as it also applies when HAProxy stops', async () => {
  expect(await settingsOf({ ROLLCALL_HARD_STOP_SECONDS: '60' }, '300')).toMatchObject({
    hardStopSeconds: 300,
  });
});

it('trusts the listed proxies', async () => {
  const networks = ['10.0.0.0/8', '192.0.2.1', 'fd00::/8'];
  expect(await settingsOf({ ROLLCALL_TRUSTED_PROXIES: networks.join(', ') })).toMatchObject({
    trustedProxies: networks,
  });
});

it.each(['10.0.0.0/33', 'proxy.example', '10.0.0.1,', 'fe80::1%eth0'])('rejects %j as a network', (text) => {
  expect(() => readConfig({ ROLLCALL_TRUSTED_PROXIES: text }, variables)).toThrow(
    'it must be a comma-separated list of addresses and networks, such as 10.0.0.0/8 or fd00::/8',
  );
});

it('warns where the PROXY protocol is on and no proxy is trusted', async () => {
  await settingsOf({ ROLLCALL_PROXY_PROTOCOL: 'on', ROLLCALL_TRUSTED_PROXIES: '10.0.0.1' });
  expect(warned).toEqual([]);
  await settingsOf({ ROLLCALL_PROXY_PROTOCOL: 'on' });
  expect(warned).toEqual([expect.stringContaining('ROLLCALL_TRUSTED_PROXIES')]);
});
