import type { Readable } from 'node:stream';
import { CLUSTER_LABEL, CliError } from '@rollcall/deploy';
import { type Docker, findCredentials, statusOf } from '@rollcall/docker';
import { parseEndpoint } from '@rollcall/membership';
import { callApi } from '../../docker/call-api.ts';
import { engineError } from '../../docker/engine-error.ts';
import { drainedLabel, memberLabel, type SwarmHost } from '../model.ts';
import type { Node, Service, ServiceSpec, Task } from './objects.ts';
import { withPlacement } from './placement.ts';

/** A cluster's part of a Swarm at one moment. */
export interface SwarmState {
  /** All hosts of the Swarm, sorted by name. */
  readonly hosts: readonly SwarmHost[];
  readonly services: readonly Service[];
  /** This includes the finished tasks that Swarm remembers. */
  readonly tasks: readonly Task[];
  /** The services of other apps and of gateways. */
  readonly neighbors: readonly (Service & { readonly isRunning: boolean })[];
}

/** An engine's place in its Swarm. See `Info` in https://github.com/moby/moby/blob/master/daemon/cluster/swarm.go */
export interface SwarmIdentity {
  /** Empty outside a Swarm, and while the engine is locked. */
  readonly id: string;
  /** This stays true when the Swarm loses its leader. */
  readonly isManager: boolean;
  /** `inactive` outside a Swarm; otherwise `pending`, `active`, `error` or `locked`. */
  readonly state: string;
  /** Why the engine cannot join or read its Swarm; empty if it reports no error. */
  readonly error: string;
}

interface Call {
  readonly query?: object;
  readonly body?: object;
  /** Passes the login for this image's registry on to the hosts. */
  readonly image?: string;
  /** The statuses that mean "nothing to do". */
  readonly ignored?: readonly number[];
}

/** Swarm rejects a write if the object has changed since it was read, which its own updater does all the time. */
const CONFLICT = /update out of sequence/;
const CONFLICTS_MAX = 10;
const MANAGER_PORT = 2377;

/** The Swarm endpoints of a manager, for one cluster. The methods throw as those of `Engine` do. */
export class SwarmApi {
  readonly cluster: string;
  readonly #docker: Docker;
  readonly #host: string;
  /** The IDs of the cluster's services, including those that were removed since, whose tasks may still be stopping. */
  readonly #services = new Set<string>();

  constructor(docker: Docker, host: string, cluster: string) {
    this.#docker = docker;
    this.#host = host;
    this.cluster = cluster;
  }

  async identity(): Promise<SwarmIdentity> {
    type Info = {
      Swarm?: { NodeID?: string; ControlAvailable?: boolean; LocalNodeState?: string; Error?: string };
    };
    const { Swarm } = await this.call<Info>('report its system information', 'GET /info');
    return {
      id: Swarm?.NodeID ?? '',
      isManager: Swarm?.ControlAvailable === true,
      state: Swarm?.LocalNodeState || 'inactive',
      error: Swarm?.Error ?? '',
    };
  }

  async read(): Promise<SwarmState> {
    const [hosts, listed, tasks] = await Promise.all([
      this.hosts(),
      this.call<Service[]>('list its services', 'GET /services', {
        query: { filters: { label: [CLUSTER_LABEL] } },
      }),
      this.call<Task[]>('list its tasks', 'GET /tasks'),
    ]);
    const services = listed.filter(({ Spec }) => Spec.Labels[CLUSTER_LABEL] === this.cluster);
    for (const { ID } of services) this.#services.add(ID);
    // The attachment of an ordinary container is a task without a container spec.
    const own = tasks.filter(
      ({ Spec, ServiceID }) =>
        this.#services.has(ServiceID) || Spec.ContainerSpec?.Labels?.[CLUSTER_LABEL] === this.cluster,
    );
    const running = tasks.filter(
      (task) => task.DesiredState === 'running' && task.Status.State === 'running',
    );
    const neighbors = listed
      .filter((each) => !services.includes(each))
      .map((each) => ({ ...each, isRunning: running.some(({ ServiceID }) => ServiceID === each.ID) }));
    return { hosts, services, tasks: own, neighbors };
  }

  async hosts(): Promise<SwarmHost[]> {
    const nodes = await this.call<Node[]>("list the Swarm's hosts", 'GET /nodes');
    return nodes.map((node) => asHost(node, this.cluster)).sort((a, b) => a.name.localeCompare(b.name));
  }

  /** Lists the cluster's objects of one kind. */
  async list<T>(kind: 'secrets' | 'configs'): Promise<T[]> {
    const filters = { label: [`${CLUSTER_LABEL}=${this.cluster}`] };
    return await this.call(`list its ${kind}`, `GET /${kind}`, { query: { filters } });
  }

  async taskLogs(id: string, query: object, abortSignal: AbortSignal): Promise<Readable> {
    return await callApi(this.#docker, 'GET', `/tasks/${id}/logs`, query, { isStream: true, abortSignal });
  }

  /** @throws CliError also `NAME_TAKEN` */
  async createService(spec: ServiceSpec): Promise<void> {
    const call = { body: spec, image: spec.TaskTemplate.ContainerSpec.Image, ignored: [409] };
    if (await this.call(`create the service ${spec.Name}`, 'POST /services/create', call)) return;
    throw new CliError('NAME_TAKEN', `the Swarm has a service "${spec.Name}" outside this cluster`, {
      advice: 'Remove it, or give the project another name.',
    });
  }

  async updateService(spec: ServiceSpec): Promise<void> {
    const call = { body: spec, image: spec.TaskTemplate.ContainerSpec.Image };
    await this.#update<Service>(`the service ${spec.Name}`, `/services/${spec.Name}`, () => call);
  }

  /**
   * Gives a global service to another cluster. Its tasks keep running on that cluster's hosts, as long as nothing else
   * changes, so this sends no new registry login.
   */
  async transferService(name: string, cluster: string): Promise<void> {
    await this.#update<Service>(`the service ${name}`, `/services/${name}`, ({ Spec }) => ({
      body: withPlacement({ ...Spec, Labels: { ...Spec.Labels, [CLUSTER_LABEL]: cluster } }, cluster, []),
    }));
  }

  /** Swarm stops its tasks afterwards. */
  async removeService(name: string): Promise<void> {
    await this.call(`remove the service ${name}`, `DELETE /services/${name}`, { ignored: [404] });
  }

  async labelHost({ id, name }: SwarmHost, label: string, isSet: boolean): Promise<void> {
    await this.#update<Node>(`the host ${name}`, `/nodes/${id}`, ({ Spec }) => {
      const { [label]: _old, ...others } = Spec.Labels ?? {};
      return { body: { ...Spec, Labels: isSet ? { ...others, [label]: 'true' } : others } };
    });
  }

  async #update<T extends Service | Node>(
    title: string,
    path: string,
    change: (current: T) => Call,
  ): Promise<void> {
    for (let conflicts = 0; ; conflicts += 1) {
      const current = await this.call<T>(`inspect ${title}`, `GET ${path}`);
      const call = { ...change(current), query: { version: current.Version.Index } };
      try {
        return await this.call(`update ${title}`, `POST ${path}/update`, call);
      } catch (error) {
        if (conflicts >= CONFLICTS_MAX || !CONFLICT.test(String(error))) throw error;
      }
    }
  }

  /**
   * @param request such as `GET /nodes`
   * @returns the response's body; undefined for an ignored status
   */
  async call<T>(what: string, request: string, { query = {}, body, image, ignored }: Call = {}): Promise<T> {
    const [method = '', path = ''] = request.split(' ');
    // Without usable credentials, the hosts pull anonymously and report the registry's reason.
    const authconfig = image?.includes('@') ? await findCredentials(image).catch(() => undefined) : undefined;
    const settings = { authconfig, statusCodes: { 200: true, 201: true, 204: true } };
    try {
      return await callApi<T>(this.#docker, method, path, { _query: query, _body: body }, settings);
    } catch (error) {
      if (ignored?.includes(statusOf(error) ?? 0)) return undefined as T;
      throw engineError(this.#host, what, error);
    }
  }
}

function asHost({ ID, Spec, Description, Status, ManagerStatus }: Node, cluster: string): SwarmHost {
  const { Labels = {}, Availability } = Spec;
  const prefix = memberLabel('');
  return {
    id: ID,
    name: Description?.Hostname ?? ID,
    // After an election, the leader's Status.Addr can be 0.0.0.0: https://github.com/moby/moby/issues/35437
    address: parseEndpoint(ManagerStatus?.Addr ?? '', MANAGER_PORT)?.host ?? Status.Addr ?? '',
    engineVersion: Description?.Engine?.EngineVersion ?? '',
    architecture: Description?.Platform?.Architecture ?? '',
    state: Status.State !== 'ready' ? 'down' : Availability === 'active' ? 'ready' : 'unavailable',
    role: ManagerStatus ? 'manager' : 'worker',
    isMember: memberLabel(cluster) in Labels,
    clusters: Object.keys(Labels).flatMap((key) =>
      key.startsWith(prefix) ? [key.slice(prefix.length)] : [],
    ),
    isDrained: drainedLabel(cluster) in Labels,
  };
}
