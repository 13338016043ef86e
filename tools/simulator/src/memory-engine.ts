import { posix } from 'node:path';
import { PassThrough } from 'node:stream';
import { READY_NOTICE } from '@rollcall/backup/internal';
import {
  CLUSTER_LABEL,
  CliError,
  copyVolume,
  type DesiredContainer,
  type Engine,
  entrypointOf,
  GATEWAY_DIRECTORY,
  keptName,
  nameHolderLabels,
  nameHolderName,
  variablesOf,
} from '@rollcall/deploy';
import { type ContainerFiles, isKept } from '@rollcall/deploy/internal';
import { VERSION } from '@rollcall/drivers';
import { portHolderOptions } from '../../../packages/drivers/src/docker/balancer-ports.ts';
import { gatewayPartOptions } from '../../../packages/drivers/src/docker/gateway-options.ts';
import { appliedFile, createPart, loadTables, storedTable } from './memory-gateway.ts';
import type { MemoryHost } from './memory-host.ts';
import { INIT } from './memory-images.ts';
import type { MemoryNodes } from './memory-nodes.ts';

const RUNTIME_MANIFEST = '/opt/rollcall/node_modules/@rollcall/handler/package.json';
const ATTACHED_POLL_MS = 200;
const LOG = { Type: 'none', Config: {} };

/** The connection of one command to the host. */
export interface Link {
  /** Runs a call, or injects a fault into it. */
  call<T>(name: string, effect: () => T): Promise<T>;
  sleep(ms: number): Promise<void>;
}

/** The methods of an interface, without their promises. */
type Effects<T> = {
  [K in keyof T]?: T[K] extends (...args: infer A) => Promise<infer R> ? (...args: A) => R : never;
};

/** The part of `Engine` that a rollout on one host uses. tests/engine-contract.test.ts compares it with Docker. */
export function memoryEngine(host: MemoryHost, nodes: MemoryNodes, link: Link): Engine {
  const engine: Partial<Engine> = {
    ...linked<Engine>(link, containerEffects(host)),
    ...linked<Engine>(link, imageEffects(host)),
    volumes: linked(link, volumeEffects(host)),
    hostFiles: linked(link, hostFileEffects(host)),
    files: linked<ContainerFiles>(link, containerFileEffects(host)),
    processes: attachedPrograms(host, link) as Engine['processes'],
    host: 'memory://host',
    isLocal: false,
    exec: (id, command) => link.call(execName(command), () => nodes.exec(id, command)),
    // The CLI falls back to `exec`.
    openExec: async () => undefined,
    async stop(id) {
      const leftMs = await link.call('stop', () => host.stop(id));
      if (leftMs === 0) return;
      await link.sleep(leftMs);
      await link.call('stopped', () => undefined);
    },
    async *logs(id, { follow, signal }) {
      const { exit, name, actions } = await link.call('logs', () => host.get(id));
      if (actions) return yield await outputOf(id, host, link, signal);
      yield `a line from ${name}`;
      if (follow && exit) await link.sleep(exit.at - host.now);
    },
  };
  return engine as Engine;
}

/** It makes a call after each action of the program, so that a fault can strike there. */
async function outputOf(id: string, host: MemoryHost, link: Link, signal?: AbortSignal): Promise<string> {
  for (;;) {
    const next = host.find(id)?.actions?.[0];
    if (!next || signal?.aborted) return host.outputs[id] ?? '';
    await link.sleep(next.at - host.now);
    await link.call('output', () => undefined);
  }
}

function attachedPrograms(host: MemoryHost, link: Link): Pick<Engine['processes'], 'start'> {
  async function* frames(id: string) {
    if (host.find(id)?.awaitsInput) yield { stream: 'stderr', bytes: Buffer.from(READY_NOTICE) } as const;
    while (host.find(id)?.state === 'running' && !host.get(id).actions) {
      await link.sleep(ATTACHED_POLL_MS);
      if (host.find(id)?.exit) await link.call('logs', () => undefined);
    }
    yield { stream: 'stdout', bytes: Buffer.from(await outputOf(id, host, link)) } as const;
  }
  return {
    async start(id, { signal }) {
      signal.throwIfAborted();
      await link.call('start', () => host.start(id));
      return {
        stdin: Object.assign(new PassThrough().resume(), {
          end: () => void link.call('close stdin', () => host.closeStdin(id)),
        }),
        output: frames(id),
        exitCode: async () => Number(host.outputs[id]?.startsWith('{"error"') ?? false),
        resize: async () => {},
        kill: async () => false,
      };
    },
  };
}

/** A call named `exec` only reads. */
function execName(command: readonly string[]): string {
  if (command[0]?.endsWith('s6-svc')) return 'signal';
  return appliedFile(command) ? 'apply' : 'exec';
}

function linked<T>(link: Link, effects: Effects<T>): T {
  const methods: Record<string, unknown> = {};
  for (const [name, effect] of Object.entries(effects) as [string, (...args: unknown[]) => unknown][])
    methods[name] = (...args: unknown[]) => link.call(name, () => effect(...args));
  return methods as T;
}

function containerEffects(host: MemoryHost): Effects<Engine> {
  return {
    containers: () => host.all.filter((each) => !isKept(each)).reverse(),
    reserve: (name, labels, imageId) =>
      imageId && !host.images.find(imageId) ? undefined : host.reserve(name, labels, imageId),
    rename(id, name) {
      if (host.find(name)) throw new CliError('ENGINE_FAILED', `the name ${name} is taken`);
      host.update(id, { name });
    },
    create(cluster, desired) {
      keepImage(host, cluster, desired);
      return host.create(cluster, desired);
    },
    createNameHolder(cluster, name, { imageId }) {
      const labels = { ...host.images.get(imageId).config.Labels, ...nameHolderLabels(cluster, name) };
      const id = host.reserve(nameHolderName(cluster, name.service), labels, imageId);
      if (id === undefined) throw new CliError('ENGINE_FAILED', `${name.service} has a name holder`);
      const networks = name.endpoints.slice(0, 1).map(({ network }) => network);
      host.update(id, { networks, policy: 'unless-stopped' });
      return id;
    },
    createPortHolder(cluster, port, { imageId }) {
      const id = createPart(host, portHolderOptions(cluster, port, LOG), imageId);
      host.update(id, { port: { bind: port.address, port: port.port } });
      return id;
    },
    createGatewayPart: (_, part, { imageId }) => createPart(host, gatewayPartOptions(part, LOG), imageId),
    start(id) {
      host.start(id);
      loadTables(host);
    },
    remove: (id) => host.remove(id),
    removeVolume: (name) => host.removeVolume(name),
    putFile: (id, { path, content }) =>
      host.update(id, { files: { ...host.get(id).files, [path]: String(content) } }),
    readBytes(id, path) {
      const text = host.find(id)?.files[path];
      return text === undefined ? undefined : Buffer.from(text);
    },
    readFile(id, path) {
      if (path === RUNTIME_MANIFEST) return host.find(id) && JSON.stringify({ version: VERSION });
      return path === `${GATEWAY_DIRECTORY}/table`
        ? storedTable(host, host.find(id))
        : host.find(id)?.files[path];
    },
    fileSize: (id, path) => host.find(id)?.files[path]?.length,
    memoryUsage: () => 0,
    userOf: (id) => host.get(id).desired?.spec.user ?? '',
    creation(id) {
      const found = host.find(id);
      return found && { hostname: found.desired?.node ?? '', env: found.env };
    },
    setRestartPolicy(id, policy) {
      const previous = host.find(id)?.policy;
      if (previous !== undefined) host.update(id, { policy });
      return previous;
    },
    life(id) {
      const { state, createdAt, exitCode, startedAt: at, policy: restartPolicy } = host.get(id);
      const startedAt = at === undefined ? at : new Date(at);
      return {
        state,
        createdAt,
        exitCode,
        startedAt,
        restartPolicy,
        outOfMemory: false,
        restarts: 0,
        endedAt: undefined,
      };
    },
    health(id) {
      const test = host.images.byId.get(host.find(id)?.imageId ?? '')?.config.Healthcheck?.Test;
      return test ? { status: 'starting', command: test.slice(1), timeoutMs: 30_000 } : undefined;
    },
    networks: () => [...host.networks].map(([name, labels]) => ({ id: name, name, labels })),
    networkUsers: (id) =>
      host.all
        .filter(({ state, networks }) => state === 'running' && networks.includes(id))
        .map(({ name }) => name),
    removeNetwork: (id) => void host.networks.delete(id),
    connect: (network, id) => host.update(id, { networks: [...host.get(id).networks, network] }),
    disconnect: (network, id) =>
      host.update(id, { networks: host.get(id).networks.filter((each) => each !== network) }),
    network(name) {
      const labels = host.networks.get(name);
      return labels && { id: name, name, labels };
    },
    createNetwork(name, labels) {
      if (host.networks.has(name)) throw new CliError('ENGINE_FAILED', `the network ${name} exists`);
      host.networks.set(name, labels);
    },
  };
}

function imageEffects(host: MemoryHost): Effects<Engine> {
  const { images } = host;
  const configOf = (name: string) => images.find(name)?.config ?? {};
  return {
    architecture: () => 'amd64',
    shellArchitecture: () => 'amd64',
    images: () => images.list(),
    imageId: (name) => images.find(name)?.id,
    finishedImage: (name) => images.find(name),
    imageContent(name) {
      const found = images.find(name);
      return found && { digest: found.id.slice('sha256:'.length), architecture: 'amd64' };
    },
    imageHistory: (name) => [...(images.find(name)?.steps ?? [])],
    imageVariables: (name) => variablesOf(configOf(name)),
    imageVolumes: (name) => Object.keys(configOf(name).Volumes ?? {}),
    hasRuntime: (name) => entrypointOf(configOf(name)).includes(INIT),
    runsImage: (id, name) => host.find(id)?.imageId === (images.find(name)?.id ?? null),
    keepImage: (cluster, desired) => keepImage(host, cluster, desired),
    buildImage: (name, recipe, labels) => images.wrap(name, recipe, labels, host.now),
    tagImage: (image, name) => images.tag(image, name),
    removeUnusedImage: (name) => void images.remove(name),
    pullImage(name) {
      throw new CliError('ENGINE_FAILED', `no registry has ${name}`);
    },
  };
}

function keepImage({ images }: MemoryHost, cluster: string, { imageId }: DesiredContainer): void {
  if (!images.find(imageId)) throw new CliError('IMAGE_ABSENT', `the image ${imageId} was removed`);
  if (images.namesOf(imageId).length > 0) images.tag(imageId, keptName(cluster, imageId));
}

function volumeEffects(host: MemoryHost): Effects<Engine['volumes']> {
  return {
    exists: (name) => host.volumes.has(name),
    list: (filter) =>
      [...host.volumeLabels]
        .filter(([, labels]) =>
          Object.entries(labels).some(([key, value]) => [key, `${key}=${value}`].includes(filter)),
        )
        .map(([name, labels]) => ({ name, labels })),
    ensure({ name, labels = {} }) {
      if (!host.volumes.has(name)) host.volumeLabels.set(name, labels);
      host.writeVolume(name, {});
    },
    readFiles: (name) => new Map(Object.entries(host.volumes.get(name) ?? {})),
    writeFiles: (name, files) => host.writeVolume(name, Object.fromEntries(files)),
    discard: (name) => void host.removeVolume(name),
  };
}

/** The host has every path, and no container writes to a copy. */
function hostFileEffects(host: MemoryHost): Effects<Engine['hostFiles']> {
  return {
    exists: () => true,
    hasData: (source) => Object.values(host.volumes.get(source) ?? {}).some(Boolean),
    create: () => undefined,
    upload: (_, { volume }) => host.writeVolume(volume, {}),
    copies: (cluster) =>
      [...host.volumes.keys()].filter((name) => name.startsWith(copyVolume(cluster, '', false))),
    writtenFile: () => undefined,
  };
}

/** Every file is new, in a directory that is new too. */
function containerFileEffects(host: MemoryHost): Effects<ContainerFiles> {
  const filesOf = (id: string) => host.find(id)?.files ?? {};
  return {
    changes: (id) =>
      new Map(
        Object.keys(filesOf(id)).flatMap((path) => [
          [path, true],
          [posix.dirname(path), true],
        ]),
      ),
    writtenBytes: (id) => Object.values(filesOf(id)).join('').length,
    stat: (id, path) => ({ size: filesOf(id)[path]?.length ?? 0, modifiedAt: host.now }),
    head: (id, path) => Buffer.from(filesOf(id)[path] ?? ''),
    workingDirectory: () => '/',
    keep: (id, name) => host.update(id, { name }),
    preventStart: () => undefined,
    kept: (cluster) => host.all.filter((each) => isKept(each) && each.labels[CLUSTER_LABEL] === cluster),
    copy({ from, into, paths }) {
      const files = 'volume' in from ? (host.volumes.get(from.volume) ?? {}) : host.get(from.container).files;
      for (const [source, target] of paths) {
        const inside = Object.entries(files).filter(
          ([path]) => !posix.relative(source, path).startsWith('..'),
        );
        for (const [path, text] of inside)
          host.writeVolume(into, { [posix.join(target, posix.relative(source, path))]: text });
      }
      return true;
    },
  };
}
