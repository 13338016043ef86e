import { expect, it } from 'vitest';
import type { Spec } from '../model/container.ts';
import { NAME_HOLDERS_LABEL } from '../model/name-holders.ts';
import { SERVICE_NAMES_ON } from '../model/service-names.ts';
import type { DesiredApp } from '../plan/desired.ts';
import type { Cluster } from '../state/cluster.ts';
import { withNameSupport } from './name-support.ts';

async function specWith(support: string, spec: Partial<Spec>) {
  const engine = { finishedImage: async () => ({ config: { Labels: { [NAME_HOLDERS_LABEL]: support } } }) };
  const desired = {
    balancers: [{ imageId: 'sha256:1', spec: { env: SERVICE_NAMES_ON } }],
    workloads: [{ service: 'web', spec }],
  } as unknown as DesiredApp;
  return (await withNameSupport(desired, { engine, all: [] } as unknown as Cluster)).workloads?.[0]?.spec;
}

it("prefers the app's own names to those in an external network, also in a rollback", async () => {
  const pinned = { networks: ['proxy'], ownNames: ['api'] };
  expect(await specWith('supported', { serviceNames: ['api'] })).toEqual({});
  expect(await specWith('supported', { serviceNames: ['api'], networks: ['proxy'] })).toEqual(pinned);
  expect(await specWith('supported', pinned)).toEqual(pinned);
});

it('rejects custom networks until the balancers are upgraded', async () => {
  const extras = { networks: [{ network: 'shop_front', definition: {} }] };
  await expect(specWith('absent', { extras })).rejects.toThrow('too old for the custom networks of web');
  expect(await specWith('absent', { serviceNames: ['api'] })).toEqual({ serviceNames: ['api'] });
});
