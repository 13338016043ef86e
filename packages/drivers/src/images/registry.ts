import { CliError } from '@rollcall/deploy';

const VARIABLE = 'ROLLCALL_REGISTRY';
/** Matches the registry part of an image name: a host, a port and a namespace. */
const REGISTRY = /^(?:[a-z0-9][a-z0-9.-]*|\[[0-9a-f:]+\])(?::\d{1,5})?(?:\/[a-z0-9]+(?:[._-]+[a-z0-9]+)*)*$/;

/**
 * Returns the registry of Rollcall's images, without a trailing slash; undefined if none is set.
 *
 * @throws CliError `USAGE`
 */
export function configuredRegistry(environment: NodeJS.ProcessEnv): string | undefined {
  const given = environment[VARIABLE] ?? '';
  // People paste it with quotes, with a URL scheme, or with a trailing slash.
  const bare = given
    .trim()
    .replace(/^(["'])(.*)\1$/, '$2')
    .trim()
    .replace(/^https?:\/\//i, '')
    .replace(/\/+$/, '');
  const registry = bare.replace(/^[^/]+/, (host) => host.toLowerCase());
  if (registry === '') return undefined;
  if (REGISTRY.test(registry)) return registry;
  throw new CliError('USAGE', `${VARIABLE} ${JSON.stringify(given)} is not allowed`, {
    advice: 'It must be the registry part of an image name, such as registry.example.com:5000/team.',
  });
}
