import type { Session } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import { archiveOf } from '@rollcall/docker';
import { expect, it } from 'vitest';
import type { ImageHost } from '../images/obtain.ts';
import type { SwarmEngine } from './engine/swarm-engine.ts';
import { HostEngines } from './host-engines.ts';
import { ImageDelivery } from './image-delivery.ts';

const REFERENCE = 'example.com/shop@sha256:2';
const ELSEWHERE = 'example.com/other@sha256:1';

/** Publishes an image without labels, like one into which the runtime was copied. */
async function publish({ handler = 'X_ROLLCALL_CONTROL_KEY', RepoDigests = [ELSEWHERE, REFERENCE] }) {
  const succeed = async () => undefined;
  const container = { getArchive: async () => archiveOf({ 'index.js': handler }), remove: succeed };
  const engine = {
    api: { call: async () => ({ RepoDigests }) },
    docker: { createContainer: async () => container },
    settings: async () => ({ registry: 'example.com/shop' }),
    imageContent: async () => ({ digest: 'abc' }),
    finishedImage: async () => ({ config: {} }),
    tagImage: succeed,
    pushImage: succeed,
    removeUnusedImage: succeed,
  } as unknown as SwarmEngine;
  const session = { progress: recordedProgress() } as unknown as Session & ImageHost;
  const delivery = new ImageDelivery(engine, new HostEngines(engine), session);
  return await delivery.publish({ imageId: 'sha256:1', spec: { image: 'shop', env: {} } });
}

it('names a pushed image by its digest in that repository', async () => {
  expect((await publish({})).name).toBe(REFERENCE);
});

it('never falls back to the tag', async () => {
  await expect(publish({ RepoDigests: [ELSEWHERE] })).rejects.toThrow('no digest for "example.com/shop:abc"');
});

it('rejects a copied runtime without a control port', async () => {
  await expect(publish({ handler: 'ROLLCALL_JOIN' })).rejects.toThrow('too old for a Swarm');
});
