import { hostImage, request, type Stage, until } from '@rollcall/testkit';

const PORT = 5000;
const CONFIGURATION = `version: 0.1
storage: { filesystem: { rootdirectory: /registry } }
http: { addr: ':${PORT}' }
`;

/** The user of a registry that requires a login. The password has characters that need care in `auth`. */
export const LOGIN = { username: 'deploy', password: 'pä:ss?>~' } as const;
const HTPASSWD = 'deploy:$2b$04$abcdefghijklmnopqrstuu.Yu5KgzFTJgMDDBN5ar6PGGpcm7DoQm';
const AUTH = 'auth: { htpasswd: { realm: test, path: /htpasswd } }\n';

/** The command and the files of a container with Debian's docker-registry, which stores its images in /registry. */
export function registryOptions({ requiresLogin = false }) {
  return {
    cmd: ['docker-registry', 'serve', '/registry.yml'],
    files: { '/registry.yml': CONFIGURATION + (requiresLogin ? AUTH : ''), '/htpasswd': HTPASSWD },
  };
}

/**
 * Starts Debian's docker-registry.
 *
 * @returns where it is for engines and programs of this machine, `127.0.0.1:PORT`: there it needs no certificate
 */
export async function startRegistry(stage: Stage, { requiresLogin = false } = {}): Promise<string> {
  const container = await stage.run({
    image: await hostImage(stage),
    ...registryOptions({ requiresLogin }),
    ports: [PORT],
  });
  const registry = `127.0.0.1:${container.port(PORT)}`;
  const status = requiresLogin ? 401 : 200;
  await until(
    'the registry to answer',
    async () => (await request(`http://${registry}/v2/`)).status === status,
  );
  return registry;
}
