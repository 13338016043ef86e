import type { Environment } from '../cluster/container.ts';
import type { RunSettings } from '../cluster/run-settings.ts';
import { type RunOptions, targetOf } from '../command-line/run-options.ts';
import { changedEnvironment } from './environment.ts';

/**
 * How containers are to run: what is set or taken off changes, all else stays as it is.
 *
 * @param secrets name -> version, of those on the command line
 * @throws CliError `USAGE` when a thing is both set and taken off
 */
export function changedRunSettings(
  options: RunOptions,
  secrets: Environment | undefined,
  before: RunSettings = {},
): RunSettings {
  const { volume, network, label, memory = before.memory, cpus = before.cpus } = options;
  const volumes = changed(before.volumes, byKey(volume, targetOf), options['volume-rm']);
  const networks = changed(byKey(before.networks), byKey(network), options['network-rm']);
  const labels = changed(before.labels, label, options['label-rm']);
  const allSecrets = changed(before.secrets, secrets, options['secret-rm']);
  return {
    ...(volumes && { volumes }),
    ...(memory && { memory }),
    ...(cpus && { cpus }),
    ...(networks && { networks: Object.keys(networks) }),
    ...(labels && { labels }),
    ...(allSecrets && { secrets: allSecrets }),
  };
}

/** In the order of their names, so that another order on the command line changes nothing; undefined for none. */
function changed(
  before: Environment | undefined,
  set: Environment | undefined,
  unset: readonly string[] | undefined,
): Environment | undefined {
  const entries = Object.entries(changedEnvironment({ set, unset }, before));
  return entries.length > 0 ? Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1))) : undefined;
}

function byKey(values: readonly string[] = [], keyOf = (value: string) => value): Environment {
  return Object.fromEntries(values.map((value) => [keyOf(value), value]));
}
