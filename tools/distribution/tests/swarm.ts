import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hostImage, request, Stage, until } from '@rollcall/testkit';
import { workspace } from './packed.ts';
import { SwarmHost } from './swarm-host.ts';

/** No registry listens there, so the hosts use their local images. */
const REGISTRY = '127.0.0.1:1';
const IMAGES = ['rollcall/haproxy', 'rollcall/webapp'];

/**
 * For a busy machine: enough time to drain, and no replacement of a slow node, which would start from scratch. Health
 * checks take CPU time from the nodes of their host, but Swarm waits for the first one.
 */
const PATIENT = {
  stop_grace_period: '120s',
  environment: { ROLLCALL_DRAIN_SECONDS: '60' },
  healthcheck: { interval: '3s', timeout: '60s', retries: 1000 },
};
/** A host that needs no authority. */
export const LOCAL_HOST = 'shop.localhost';
const WEBAPP = {
  ...PATIENT,
  environment: { ...PATIENT.environment, ROLLCALL_ROUTE: `/,${LOCAL_HOST}` },
};
const OVERRIDES = { version: '3.9', services: { haproxy: PATIENT, webapp: WEBAPP } };

interface Task {
  readonly Status: { readonly State: string; readonly ContainerStatus?: { readonly ContainerID: string } };
}

/** A Swarm of two hosts that have Rollcall's images. */
export class Swarm {
  readonly manager: SwarmHost;
  readonly worker: SwarmHost;
  readonly #stage: Stage;

  static async open(name: string): Promise<Swarm> {
    const stage = await Stage.open(name);
    try {
      const [image, network] = [await hostImage(stage), await stage.network()];
      const start = (host: string) => SwarmHost.start(stage, image, network, host);
      const [manager, worker] = await Promise.all([start('manager'), start('worker')]);
      await Promise.all(
        [manager, worker].map(async ({ engine }) => {
          for (const each of IMAGES) await engine.client.getImage(each).tag({ repo: `${REGISTRY}/${each}` });
        }),
      );
      // A host counts as down after three missed heartbeats, which a busy machine delays.
      await manager.docker('swarm', 'init', '--dispatcher-heartbeat', '30s');
      const token = await manager.docker('swarm', 'join-token', '--quiet', 'worker');
      await worker.docker('swarm', 'join', '--token', token, `${manager.name}:2377`);
      await until(
        'both hosts to be ready',
        async () => await manager.docker('node', 'ls', '--format', '{{.Status}}'),
        { accept: (states) => states === 'Ready\nReady' },
      );
      return new Swarm(stage, manager, worker);
    } catch (error) {
      await stage.close();
      throw error;
    }
  }

  private constructor(stage: Stage, manager: SwarmHost, worker: SwarmHost) {
    this.#stage = stage;
    this.manager = manager;
    this.worker = worker;
  }

  /** Deploys stack.yaml as the stack `rollcall`. @param more the texts of other stack files */
  async deploy(...more: readonly string[]): Promise<void> {
    const texts = {
      '/stack.yaml': await readFile(join(workspace, 'stack.yaml'), 'utf8'),
      ...Object.fromEntries(more.map((text, index) => [`/more-${index}.yaml`, text])),
      '/overrides.yaml': JSON.stringify(OVERRIDES),
    };
    await this.manager.engine.container.writeFiles(texts);
    const files = Object.keys(texts).flatMap((path) => ['--compose-file', path]);
    await this.manager.docker('stack', 'deploy', '--detach', ...files, 'rollcall');
  }

  /**
   * Waits until each host answers from exactly the `count` web nodes that Swarm runs, and from none in `before`.
   *
   * @returns the names of the nodes
   */
  async serving(
    count: number,
    { hosts = [this.manager, this.worker], before = [] as readonly string[] } = {},
  ): Promise<string[]> {
    const isExpected = (names: string[]) =>
      names.length === count && !names.some((name) => before.includes(name));
    const { running } = await until(
      `${count} web nodes to respond`,
      async () => {
        const running = await this.#running();
        const ask = ({ url }: SwarmHost) => respondingAt(url, count * 3).catch((error) => [String(error)]);
        return { running, responding: isExpected(running) ? await Promise.all(hosts.map(ask)) : [] };
      },
      {
        // Swarm replaces the nodes one by one, and waits until each is healthy.
        limitMs: 400_000,
        everyMs: 500,
        accept: ({ running, responding }) =>
          isExpected(running) && responding.every((names) => names.join() === running.join()),
      },
    );
    return running;
  }

  /** The state and the logs of both hosts. */
  async describe(): Promise<string> {
    return (await Promise.all([this.manager.describe(), this.worker.describe()])).join('\n');
  }

  /** Runs a command in a container of a service on the manager. @returns its output */
  async exec(service: string, ...argv: string[]): Promise<string> {
    const filter = `label=com.docker.swarm.service.name=rollcall_${service}`;
    const [container = ''] = (await this.manager.docker('ps', '--quiet', '--filter', filter)).split('\n');
    return await this.manager.docker('exec', container, ...argv);
  }

  async close(): Promise<void> {
    await this.#stage.close();
  }

  /** The names of the web nodes that Swarm should run; for one that does not run yet, the state of its task. */
  async #running(): Promise<string[]> {
    const filters = { service: ['rollcall_webapp'], 'desired-state': ['running'] };
    const tasks: Task[] = await this.manager.engine.client.listTasks({ filters });
    return tasks
      .map(({ Status: { State, ContainerStatus } }) =>
        State === 'running' && ContainerStatus ? ContainerStatus.ContainerID.slice(0, 12) : State,
      )
      .sort();
  }
}

async function respondingAt(url: string, requests: number): Promise<string[]> {
  const hosts = new Set<string>();
  for (let sent = 0; sent < requests; sent += 1) {
    const answer = await request(url);
    hosts.add(answer.status === 200 ? answer.json<{ host: string }>().host : `status ${answer.status}`);
  }
  return [...hosts].sort();
}
