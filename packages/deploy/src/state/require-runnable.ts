import type { Engine } from '../engine/engine.ts';
import type { Spec } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { serviceFlag } from '../model/service-variables.ts';
import { msg, suggest } from '../support/message.ts';

/**
 * Rejects specs up front that the engine would reject only when it creates or starts a container.
 *
 * @throws CliError `NETWORK_ABSENT`, `USAGE`
 */
export async function requireRunnable(
  specs: readonly Spec[],
  engine: Pick<Engine, 'host' | 'network' | 'processors'>,
): Promise<void> {
  for (const network of new Set(specs.flatMap(({ networks = [] }) => networks))) {
    if (await engine.network(network)) continue;
    const spec = specs.find(({ networks }) => networks?.includes(network));
    const removal = spec?.isFromFile
      ? `${spec.service} in the Compose file`
      : msg`the service: ${suggest(`up${serviceFlag(spec?.service)} --network-rm ${network}`)}`;
    throw new CliError('NETWORK_ABSENT', `the engine at ${engine.host} has no network "${network}"`, {
      advice: msg`Create it with \`docker network create ${network}\`, or remove it from ${removal}.`,
    });
  }
  const most = Math.max(0, ...specs.map(({ cpus = 0 }) => cpus));
  const there = most > 0 ? await engine.processors() : 0;
  if (most > there)
    throw new CliError('USAGE', `--cpus ${most} exceeds the number of CPUs on the engine (${there})`);
}
