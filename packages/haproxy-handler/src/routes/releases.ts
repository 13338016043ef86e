/* While a service runs two releases, HAProxy retries a 404 at the other one. See releases.lua in the balancer image. */
import { createHash } from 'node:crypto';
import { CATALOGUE } from '@rollcall/service-settings';
import { isTcp, keyOf, type RegisteredServer } from '../server.ts';
import { isDrained } from '../servers/registered-servers.ts';
import { currentSettings, parseCached } from './current-settings.ts';

const ACCESS_GUARDS = CATALOGUE.filter(({ guard }) => guard === 'access');

/** The servers, in rotation or drained, of the HTTP services that run several releases. Outside a deploy there are none. */
export function serversInDeploy(servers: readonly RegisteredServer[]): RegisteredServer[] {
  const running = servers.filter(
    (server) =>
      !isTcp(server.backend) &&
      (server.mode === 'ready' || (isDrained(server) && hasCurrentGuards(server, servers))),
  );
  const releases = new Map(running.map(({ backend, release }) => [backend, release]));
  const mixed = new Set(
    running.filter(({ backend, release }) => release !== releases.get(backend)).map(({ backend }) => backend),
  );
  return running.filter(({ backend }) => mixed.has(backend));
}

/** A retry passes only the service's current guards, which may no longer protect a page that the server has. */
function hasCurrentGuards(
  { backend, settings }: RegisteredServer,
  servers: readonly RegisteredServer[],
): boolean {
  const guards = (text = '') => {
    const { values, isClosed } = parseCached(text, backend);
    return JSON.stringify([isClosed, ACCESS_GUARDS.map(({ name }) => values.get(name))]);
  };
  return guards(settings) === guards(currentSettings(servers, backend));
}

/** An entry for the route map. The release is a number, because HAProxy remembers it in a stick table. */
export function releaseEntry(server: RegisteredServer): [key: string, value: string] {
  const release = createHash('sha256')
    .update(server.release ?? '')
    .digest()
    .readUInt32BE();
  return [`RELEASE:${keyOf(server)}`, `${release}:${isDrained(server) ? 'drained' : 'ready'}`];
}
