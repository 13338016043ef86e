import type { Engine } from '../engine/engine.ts';
import { CLUSTER_LABEL } from '../model/labels.ts';
import { isReleaseName, shortImage } from '../model/release-name.ts';
import { SERVICE_NAMES_LABEL } from '../model/service-names.ts';
import type { MemoryHost } from './memory-host.ts';
import { execIn } from './memory-nodes.ts';

/** Runs a call of the CLI, or injects a fault into it. */
export type Link = <T>(name: string, effect: () => T) => Promise<T>;

/** An engine for one command. Every image exists and has the runtime, and every network exists. */
export function memoryEngine(host: MemoryHost, link: Link): Engine {
  const { containers, volumes } = host;
  const engine: Partial<Engine> = {
    ...images,
    host: 'tcp://memory',
    isLocal: false,
    network: async (name) => ({ id: name, name, labels: { [CLUSTER_LABEL]: name } }),
    userOf: async () => '',
    creation: async () => undefined,
    fileSize: async () => undefined,
    openExec: async () => undefined,
    logs: async function* () {},
    health: async (id) =>
      containers.get(id)?.desired?.role === 'plain'
        ? { status: 'starting', command: ['true'], timeoutMs: 1000 }
        : undefined,
    runsImage: async (id, image) => host.get(id).imageId === imageId(image),
    containers: () => link('containers', () => host.all.map((each) => ({ ...each }))),
    create: (cluster, desired) => link('create', () => host.create(cluster, desired)),
    reserve: (name, labels) => link('reserve', () => host.reserve(name, labels)),
    start: (id) => link('start', () => host.start(id)),
    stop: (id) => link('stop', () => host.stop(id)),
    remove: (id) =>
      link('remove', () => void containers.delete(host.all.find(({ name }) => name === id)?.id ?? id)),
    exec: (id, command) => link('exec', () => execIn(host, id, command)),
    putFile: (id, { path, content }) =>
      link('putFile', () => void host.get(id).files.set(path, String(content))),
    readFile: (id, path) => link('readFile', () => containers.get(id)?.files.get(path)),
    setRestartPolicy: (id, policy) =>
      link('setRestartPolicy', () => {
        const previous = containers.get(id)?.policy;
        if (previous !== undefined) host.get(id).policy = policy;
        return previous;
      }),
    life: (id) =>
      link('life', () => {
        const { state, createdAt, exitCode } = host.get(id);
        return {
          state,
          createdAt,
          exitCode,
          outOfMemory: false,
          restarts: 0,
          startedAt: undefined,
          endedAt: undefined,
        };
      }),
    volumes: {
      exists: async (name) => volumes.has(name),
      ensure: ({ name }) => link('ensure', () => void volumes.set(name, volumes.get(name) ?? new Map())),
      readFiles: (name) => link('readFiles', () => new Map(volumes.get(name))),
      writeFiles: (name, files) =>
        link('writeFiles', () => void volumes.set(name, new Map([...(volumes.get(name) ?? []), ...files]))),
      discard: (name) => link('discard', () => void volumes.delete(name)),
    },
  };
  return engine as Engine;
}

function imageId(name: string): string {
  if (isReleaseName(name)) return `sha256:${shortImage(name).padEnd(64, '0')}`;
  return name.startsWith('sha256:') ? name : `sha256:${Buffer.from(name).toString('hex').padEnd(64, '0')}`;
}

const images: Partial<Engine> = {
  images: async () => [],
  imageId: async (name) => imageId(name),
  imageContent: async (name) => ({ digest: imageId(name).slice('sha256:'.length), architecture: 'amd64' }),
  finishedImage: async (name) => ({
    id: imageId(name),
    config: { Labels: { [SERVICE_NAMES_LABEL]: 'supported' } },
  }),
  hasRuntime: async () => true,
  imageVariables: async () => ({}),
  imageVolumes: async () => [],
  tagImage: async () => undefined,
};
