import { connectEngine } from '@rollcall/engine';
import { WORKSPACE } from '@rollcall/lab';
import type { Stage } from '@rollcall/testkit';
import type { Attempts } from '../attempts.ts';
import { caddy } from './caddy.ts';
import { nginx } from './nginx.ts';
import type { Installation, Peer } from './peer.ts';
import { traefik } from './traefik.ts';

/** The smoke test downloads no large programs. */
export async function otherProxies(quick: boolean): Promise<Peer[]> {
  return quick ? [nginx] : [nginx, traefik(await engineSocket()), caddy];
}

/** @param attempts records a peer that fails, which is then left out */
export async function installPeers(
  stage: Stage,
  peers: readonly Peer[],
  attempts: Attempts,
): Promise<Map<Peer, Installation>> {
  const installed = new Map<Peer, Installation>();
  for (const peer of peers) {
    const installation = await attempts.measure(`the installation of ${peer.name}`, () =>
      peer.install(stage),
    );
    if (installation) installed.set(peer, installation);
  }
  return installed;
}

/** A remote engine is assumed to have the default socket. */
async function engineSocket(): Promise<string> {
  const { host } = await connectEngine({ workspace: WORKSPACE });
  return /^unix:\/\/(.+)/.exec(host)?.[1] ?? '/var/run/docker.sock';
}
