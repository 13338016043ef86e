import {
  CliError,
  type Entry,
  type Environment,
  type RunOptions,
  type RunSettings,
  SECRETS_DIRECTORY,
  volumeTarget,
} from '@rollcall/deploy';

/**
 * Applies the command line's options to a service's run settings. Omitted options keep their current values.
 *
 * @param secrets name -> version, of those on the command line
 * @throws CliError `USAGE` for options that contradict each other
 */
export function changedRunSettings(
  options: RunOptions,
  secrets: Environment | undefined,
  before: RunSettings = {},
): RunSettings {
  const { volume, network, label, memory = before.memory, cpus = before.cpus } = options;
  const volumes = changed(before.volumes, byKey(volume, volumeTarget), options['volume-rm']);
  const networks = changed(byKey(before.networks), byKey(network), options['network-rm']);
  const labels = changed(before.labels, label, options['label-rm']);
  const allSecrets = changed(before.secrets, secrets, options['secret-rm']);
  const settings = {
    ...(volumes && { volumes }),
    ...(memory && { memory }),
    ...(cpus && { cpus }),
    ...(networks && { networks: Object.keys(networks) }),
    ...(labels && { labels }),
    ...(allSecrets && { secrets: allSecrets }),
    ...changedProcess(options, before),
    ...changedContainer(options, before),
  };
  requireDistinctMounts(settings);
  return settings;
}

function changedProcess(options: RunOptions, before: RunSettings): RunSettings {
  const command = replaced('the command', before.command, options.command, options['command-rm']);
  const entrypoint = replaced(
    '--entrypoint',
    before.entrypoint,
    options.entrypoint,
    options['entrypoint-rm'],
  );
  const user = replaced('--user', before.user, options.user, options['user-rm']);
  const capabilities = changed(before.capabilities, givenCapabilities(options), options['cap-rm']);
  const ulimits = changed(before.ulimits, Object.fromEntries(options.ulimit ?? []), options['ulimit-rm']);
  return {
    ...(command && { command }),
    ...(entrypoint !== undefined && { entrypoint }),
    ...(user && { user }),
    ...(capabilities && { capabilities }),
    ...(ulimits && { ulimits }),
  };
}

function changedContainer(options: RunOptions, before: RunSettings): RunSettings {
  const { 'shm-size': shmSize = before.shmSize, 'read-only': readOnly = before.readOnly } = options;
  const hosts = changed(before.hosts, addressesByHost(options['add-host']), options['add-host-rm']);
  const tmpfs = changed(before.tmpfs, Object.fromEntries(options.tmpfs ?? []), options['tmpfs-rm']);
  const logOptions = changed(before.logOptions, options['log-opt'], options['log-opt-rm']);
  return {
    ...(shmSize && { shmSize }),
    ...(readOnly && { readOnly }),
    ...(hosts && { hosts }),
    ...(tmpfs && { tmpfs }),
    ...(logOptions && { logOptions }),
  };
}

function givenCapabilities(options: RunOptions): Record<string, 'add' | 'drop'> {
  const { 'cap-add': added = [], 'cap-drop': dropped = [] } = options;
  const both = added.find((name) => dropped.includes(name));
  if (both !== undefined) throw new CliError('USAGE', `${both} cannot be both added and dropped`);
  return Object.fromEntries([
    ...added.map((name) => [name, 'add']),
    ...dropped.map((name) => [name, 'drop']),
  ]);
}

/** A host may have several addresses, such as one for IPv4 and one for IPv6. */
function addressesByHost(entries: readonly Entry<string>[] = []): Record<string, string[]> {
  const addresses = (host: string) => entries.flatMap(([name, address]) => (name === host ? [address] : []));
  return Object.fromEntries(entries.map(([host]) => [host, addresses(host)]));
}

/** A tmpfs would hide the data or the secrets at its path. */
function requireDistinctMounts({ volumes = {}, tmpfs = {}, secrets }: RunSettings): void {
  const path = Object.keys(tmpfs).find((each) => each in volumes);
  if (path !== undefined) {
    throw new CliError('USAGE', `${path} cannot be both a volume and a tmpfs`, {
      advice: `Remove one of them, with --volume-rm ${path} or --tmpfs-rm ${path}.`,
    });
  }
  if (secrets && SECRETS_DIRECTORY in tmpfs) {
    throw new CliError('USAGE', `--tmpfs ${SECRETS_DIRECTORY} would hide the service's secrets`);
  }
}

/** For a setting with a single value. */
function replaced<Value>(
  name: string,
  before: Value | undefined,
  given: Value | undefined,
  isRemoved: true | undefined,
): Value | undefined {
  if (!isRemoved) return given ?? before;
  if (given !== undefined) throw bothSetAndUnset(name);
  return undefined;
}

/** Sorted by name, so that the order on the command line does not matter; undefined if none is left. */
function changed<Value>(
  before: Readonly<Record<string, Value>> | undefined,
  set: Readonly<Record<string, Value>> = {},
  unset: readonly string[] = [],
): Record<string, Value> | undefined {
  const both = unset.find((name) => Object.hasOwn(set, name));
  if (both !== undefined) throw bothSetAndUnset(both);
  const entries = Object.entries({ ...before, ...set }).filter(([name]) => !unset.includes(name));
  return entries.length > 0 ? Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1))) : undefined;
}

function bothSetAndUnset(name: string): CliError {
  return new CliError('USAGE', `${name} cannot be both set and unset`);
}

function byKey(values: readonly string[] = [], keyOf = (value: string) => value): Environment {
  return Object.fromEntries(values.map((value) => [keyOf(value), value]));
}
