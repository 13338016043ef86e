import { type Cluster, until } from '@rollcall/testkit';
import type { Attempts } from '../attempts.ts';
import { LoadGenerator } from '../peers/load.ts';
import { type Installation, type Peer, startFixed } from '../peers/peer.ts';
import { appImage, startApp } from './app.ts';
import { type Address, transfer } from './client.ts';

const HTTPS_PORT = 443;
const SERVICES = [
  { name: 'Rollcall', service: 'plain', env: {} },
  { name: 'Rollcall, `buffering`', service: 'buffered', env: { ROLLCALL_SET: 'buffering=on' } },
];

/** A proxy in front of an app that no other site uses. */
export interface Site extends Address {
  readonly name: string;
}

/** @param attempts records a site that fails to respond, which is then left out */
export async function startSites(
  cluster: Cluster,
  peers: ReadonlyMap<Peer, Installation>,
  attempts: Attempts,
): Promise<Site[]> {
  const image = await appImage(cluster.stage);
  const started = [...(await startRollcall(cluster, image)), ...(await startPeers(cluster, image, peers))];
  const ready: Site[] = [];
  for (const site of started) {
    await attempts.measure(`the start of ${site.name}`, async () => {
      await until(`${site.name} to respond`, () => transfer(site, {}), { limitMs: 120_000 });
      ready.push(site);
    });
  }
  return ready;
}

async function startRollcall(cluster: Cluster, image: string): Promise<Site[]> {
  const { container } = await cluster.balancer('ha', { env: { ROLLCALL_HTTPS: 'on' }, ports: [HTTPS_PORT] });
  return await Promise.all(
    SERVICES.map(async ({ name, service, env }) => {
      const host = `${service}.internal`;
      const app = await startApp(cluster, image, service);
      const identity = {
        ROLLCALL_GOSSIP_KEY: cluster.gossipKey,
        ROLLCALL_NODE: service,
        ROLLCALL_SERVICE: service,
      };
      await cluster.stage.run({
        image: 'rollcall/sidecar',
        network: `container:${app.id}`,
        env: { ...identity, ROLLCALL_PORT: '80', ROLLCALL_ROUTE: host, ...env },
      });
      return { name, host, port: container.port(HTTPS_PORT) };
    }),
  );
}

async function startPeers(
  cluster: Cluster,
  image: string,
  peers: ReadonlyMap<Peer, Installation>,
): Promise<Site[]> {
  const host = 'peer.bench.test';
  const certificate = await (await LoadGenerator.start(cluster)).createCertificate(host);
  return await Promise.all(
    [...peers].map(async ([peer, installation], index) => {
      const app = `app${index}`;
      await startApp(cluster, image, app);
      const options = { hosts: [app], certificate, ports: [HTTPS_PORT] };
      const container = await startFixed(cluster, peer, installation, options);
      return { name: peer.name, host, port: container.port(HTTPS_PORT) };
    }),
  );
}
