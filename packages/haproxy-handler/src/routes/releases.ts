/* While a service runs two releases, HAProxy retries a 404 at the other one. See releases.lua in the balancer image. */
import { createHash } from 'node:crypto';
import { isTcp, keyOf, type RegisteredServer } from '../server.ts';
import { isDrained } from '../servers/registered-servers.ts';

/** The servers, in rotation or drained, of the HTTP services that run several releases. Outside a deploy there are none. */
export function serversInDeploy(servers: readonly RegisteredServer[]): RegisteredServer[] {
  const running = servers.filter(
    (server) => !isTcp(server.backend) && (server.mode === 'ready' || isDrained(server)),
  );
  const releases = new Map(running.map(({ backend, release }) => [backend, release]));
  const mixed = new Set(
    running.filter(({ backend, release }) => release !== releases.get(backend)).map(({ backend }) => backend),
  );
  return running.filter(({ backend }) => mixed.has(backend));
}

/** An entry for the route map. The release is a number, because HAProxy remembers it in a stick table. */
export function releaseEntry(server: RegisteredServer): [key: string, value: string] {
  const release = createHash('sha256')
    .update(server.release ?? '')
    .digest()
    .readUInt32BE();
  return [`RELEASE:${keyOf(server)}`, `${release}:${isDrained(server) ? 'drained' : 'ready'}`];
}
