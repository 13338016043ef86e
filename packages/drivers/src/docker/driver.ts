import {
  type AttachedProcess,
  type Cluster,
  createContext,
  type DesiredContainer,
  type Driver,
  type Engine,
  type ExecOptions,
  type FoundContainer,
  isReleaseName,
  type LogOptions,
  type Overview,
  readerWithUnmanagedNodes,
  readOverview,
  type Session,
  type TemplateContainer,
  withUnmanagedNodes,
} from '@rollcall/deploy';
import { readWithMarkers } from '@rollcall/deploy/internal';
import type { ImageHost } from '../images/obtain.ts';
import { requireImage, requireNodeImage } from '../images/require-image.ts';
import { nodeImage } from '../images/wrap/node-image.ts';
import { startExec, startOneOff } from './one-off.ts';

/** Runs a cluster on one engine. */
export class DockerDriver implements Driver {
  readonly #cluster: Pick<Cluster, 'name' | 'engine'>;
  readonly #hasAppFile: boolean;
  readonly #session: Session & ImageHost;
  readonly #readAll: () => Promise<Cluster>;

  constructor(engine: Engine, name: string, session: Session & ImageHost, { hasAppFile = false } = {}) {
    this.#cluster = { name, engine };
    this.#hasAppFile = hasAppFile;
    this.#session = session;
    this.#readAll = readerWithUnmanagedNodes(this.#cluster);
  }

  async read(): Promise<Cluster> {
    return { ...(await readWithMarkers(this.#cluster)), hasAppFile: this.#hasAppFile };
  }

  async imageFor({ role, spec }: Pick<DesiredContainer, 'role' | 'spec'>): Promise<string> {
    const { name, engine } = this.#cluster;
    const host = { ...this.#session, app: name };
    if (role === 'plain') return await requireImage(engine, spec.image, host);
    if (role === 'balancer' || spec.app) return await requireNodeImage(engine, spec.image, host);
    const imageId = await nodeImage(engine, spec, host);
    // Apps share the wrapped form of a named image, which another's cleanup could remove before a node exists.
    if (!isReleaseName(spec.image)) await engine.keepImage(name, { node: '', role, spec, imageId });
    return imageId;
  }

  async run(template: TemplateContainer, options: ExecOptions, current: Cluster): Promise<AttachedProcess> {
    return await startOneOff(template, options, createContext(this, current, this.#session));
  }

  async exec(container: FoundContainer, options: ExecOptions): Promise<AttachedProcess> {
    return await startExec(container, options, this.#cluster.engine);
  }

  async status(current?: Cluster): Promise<Overview> {
    return await readOverview(await (current ? withUnmanagedNodes(current) : this.#readAll()));
  }

  logs({ id }: FoundContainer, options: LogOptions): AsyncIterable<string> {
    return this.#cluster.engine.logs(id, options);
  }
}
