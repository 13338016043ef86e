import fc from 'fast-check';
import { expect, it } from 'vitest';
import { CLOUDFLARE_NETWORKS, expandNetworks, parseProxies } from './cloudflare.ts';
import { parseNetworks, withoutHostBits } from './networks.ts';

it('the preset consists of valid networks without host bits', () => {
  expect(parseNetworks(CLOUDFLARE_NETWORKS.join())?.map(withoutHostBits)).toEqual(CLOUDFLARE_NETWORKS);
});

it('the preset can be written in any case, among other entries', () => {
  const addresses = fc.array(fc.oneof(fc.ipV4(), fc.ipV6()));
  fc.assert(
    fc.property(addresses, fc.mixedCase(fc.constant('cloudflare')), addresses, (before, word, after) => {
      const networks = expandNetworks(parseProxies([...before, word, ...after].join(' , ')) ?? []);
      expect(networks).toEqual([...new Set([...before, ...CLOUDFLARE_NETWORKS, ...after])]);
    }),
  );
});

it.each(['cloudfare', 'cloudflare/8', 'cloudflare,', 'cloudflare 10.0.0.1', 'cluster'])(
  'rejects %j',
  (text) => {
    expect(parseProxies(text)).toBeUndefined();
  },
);
