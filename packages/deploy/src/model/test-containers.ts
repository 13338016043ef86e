/** Containers for unit tests. */
import type { FoundContainer, Published, Spec } from './container.ts';
import type { EngineContainer } from './engine-container.ts';
import { containerLabels } from './labels.ts';

/** A node of the service web that runs. */
export function foundContainer(node: string, more: Partial<FoundContainer> = {}): FoundContainer {
  return {
    id: `id-${node}`,
    slot: `id-${node}`,
    name: `rollcall-${node}`,
    node,
    role: 'backend',
    service: 'web',
    imageId: 'sha256:1',
    spec: { image: 'my-app:1', env: {} },
    state: 'running',
    createdAt: new Date(0),
    networks: ['rollcall'],
    mounts: [],
    ...more,
  };
}

export function foundBalancer(node: string, published?: Published): FoundContainer {
  const spec = { image: 'rollcall/haproxy', env: {}, ...(published && { published }) };
  return foundContainer(node, { role: 'balancer', service: undefined, spec });
}

/** A container that runs, as the engine lists it. */
export function engineContainer(name: string, more: Partial<EngineContainer> = {}): EngineContainer {
  return {
    id: `id-${name}`,
    name,
    imageId: 'sha256:1',
    labels: {},
    state: 'running',
    createdAt: new Date(0),
    networks: ['bridge'],
    published: [],
    mounts: [],
    ...more,
  };
}

/** A plain container of the service db in the cluster rollcall, as the engine lists it. */
export function plainContainer(
  node: string,
  more: Partial<EngineContainer> = {},
  settings: Partial<Spec> = {},
): EngineContainer {
  const spec = { image: 'postgres:17', env: {}, service: 'db', ...settings };
  const labels = containerLabels('rollcall', { node, role: 'plain', spec });
  return engineContainer(`rollcall-${node}`, { labels, ...more });
}
