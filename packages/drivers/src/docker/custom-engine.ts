/** Completes an engine that another program implements. New members of `Engine` must be optional, or get a default here. */

import { isDeepStrictEqual } from 'node:util';
import type { Endpoint, Engine, HostFiles, NetworkDefinition, VolumeStore } from '@rollcall/deploy';
import { connectTo } from './connect.ts';

const METHODS = [
  'createGatewayPart',
  'createNameHolder',
  'hostIpv6',
  'memoryUsage',
  'networks',
  'rename',
  'setRestartPolicy',
] as const;
const HOST_FILES: readonly (keyof HostFiles)[] = [
  'copies',
  'create',
  'exists',
  'hasData',
  'upload',
  'writtenFile',
];

const DOCKER_ADDRESS = /^(unix|npipe|tcp|ssh):/;

type Optional<T, Key extends keyof T> = Omit<T, Key> & Partial<Pick<T, Key>>;

/** The optional members default to those of the Docker API at `host`. */
export interface CustomEngine
  extends Omit<
    Optional<Engine, (typeof METHODS)[number] | 'hostFiles'>,
    'volumes' | 'createNetwork' | 'connect'
  > {
  readonly volumes: Optional<VolumeStore, 'list'>;
  /** @param definition a string is an IPv6 subnet. An engine without `networks` gets only that form. */
  createNetwork(
    name: string,
    labels: Readonly<Record<string, string>>,
    definition?: NetworkDefinition | string,
  ): Promise<void>;
  /** @param endpoint a list has aliases. An engine without `networks` gets only that form. */
  connect(
    network: string,
    containerId: string,
    endpoint?: Omit<Endpoint, 'network'> | readonly string[],
  ): Promise<void>;
}

export function withDefaults(custom: CustomEngine): Engine {
  if (custom.hostFiles && custom.volumes?.list && METHODS.every((name) => custom[name]))
    return custom as Engine;
  let connecting: Promise<Engine> | undefined;
  const docker = () => (connecting ??= connectTo(custom.host));
  /** Every command lists these, also on an engine whose `host` is no address of Docker. */
  const listed = <T>(list: (engine: Engine) => Promise<T[]>) =>
    DOCKER_ADDRESS.test(custom.host) ? docker().then(list) : Promise.resolve([]);
  const list: VolumeStore['list'] = (label) => listed(({ volumes }) => volumes.list(label));
  const networking: Pick<Engine, 'networks' | 'createNetwork' | 'connect'> = {
    networks: () => listed((engine) => engine.networks()),
    async createNetwork(name, labels, definition = {}) {
      const subnet = definition.pools?.[0]?.subnet;
      const plain = subnet?.includes(':') ? { hasIpv6: true, pools: [{ subnet }] } : {};
      if (isDeepStrictEqual(definition, plain)) await custom.createNetwork(name, labels, subnet);
      else await (await docker()).createNetwork(name, labels, definition);
    },
    connect: async (network, id, endpoint = {}) =>
      Object.keys(endpoint).every((key) => ['network', 'aliases'].includes(key))
        ? custom.connect(network, id, endpoint.aliases)
        : (await docker()).connect(network, id, endpoint),
  };
  return extended<Engine>(custom, {
    ...forwarding(
      METHODS.filter((name) => !custom[name]),
      docker,
    ),
    ...(!custom.networks && networking),
    ...(!custom.hostFiles && { hostFiles: forwarding(HOST_FILES, async () => (await docker()).hostFiles) }),
    ...(!custom.volumes?.list && { volumes: extended<VolumeStore>(custom.volumes, { list }) }),
  });
}

/** Methods that wait for their target. */
function forwarding<T, Name extends keyof T>(
  names: readonly Name[],
  target: () => Promise<T>,
): Pick<T, Name> {
  const method =
    (name: Name) =>
    async (...args: unknown[]) => {
      const owner = await target();
      return Reflect.apply(owner[name] as () => unknown, owner, args);
    };
  return Object.fromEntries(names.map((name) => [name, method(name)])) as Pick<T, Name>;
}

/** The methods of `base` stay bound to it, because they may use private fields. */
function extended<T extends object>(base: object, members: Partial<T>): T {
  return new Proxy(members as T, {
    get(own, key) {
      const value: unknown = Reflect.get(Object.hasOwn(own, key) ? own : base, key);
      return typeof value === 'function' ? value.bind(base) : value;
    },
  });
}
