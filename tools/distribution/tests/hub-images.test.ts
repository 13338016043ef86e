/** Images from a stand-in for Docker Hub, in the containerd image store. */
import { recordedProgress } from '@rollcall/deploy/testing';
import { connect, connectTo, shipImage } from '@rollcall/drivers';
import { Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ensureDebian } from '../../../packages/images/src/debian.ts';
import { ContainerdHost } from './containerd-host.ts';
import { HubMirror } from './hub-mirror.ts';

let stage: Stage;
let hub: HubMirror;
let host: ContainerdHost;
beforeAll(async () => {
  stage = await Stage.open('hub');
  hub = await HubMirror.start(stage);
  host = await ContainerdHost.start(stage, [await stage.image('any', 'FROM scratch\nWORKDIR /any\n')], hub);
});
afterAll(() => stage?.close());

/** Moves an image from the engine to the registry. */
async function publish(name: string): Promise<void> {
  await host.docker('tag', name, `${hub.address}/library/${name}`);
  await host.docker('push', `${hub.address}/library/${name}`);
  await host.docker('system', 'prune', '--all', '--force');
}

it("recognizes a laptop's pulled copy for another architecture without the registry", async () => {
  await host.build(
    'postgres:17',
    'FROM scratch\nCOPY Dockerfile /\n',
    '--platform',
    'linux/amd64,linux/arm64',
  );
  await publish('postgres:17');
  await host.docker('pull', 'postgres:17');
  await hub.takeRequests();
  const laptop = await connectTo(host.address);
  expect(await laptop.imageOrigin('postgres:17', process.arch === 'arm64' ? 'amd64' : 'arm64')).toBe(
    'registry',
  );
  expect(await hub.takeRequests()).toEqual([]);
});

// https://github.com/moby/moby/issues/49784
it('builds on Debian although a shipped app has brought its layer first', async () => {
  const [laptop, server] = await Promise.all([connect(), connectTo(host.address)]);
  const [debian, name, tag] = ['debian:trixie-slim', `${stage.id}-app`, 'rollcall/debian:trixie'];
  const session = { progress: recordedProgress() };
  stage.ownImage(name);
  await host.build(debian, 'FROM scratch\nCOPY Dockerfile /debian\n');
  await shipImage({ from: server, to: laptop, id: debian, name, title: name }, session);
  await publish(debian);
  await shipImage({ from: laptop, to: server, id: name, name, title: name }, session);

  await ensureDebian({ docker: host.client, host: host.address }, { tag, progress() {} });
  expect(await server.isImageComplete(tag)).toBe(true);
  await host.build('child', `FROM ${tag}\nCOPY --from=${tag} /debian /copy\n`);
});
