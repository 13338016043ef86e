import { all, composedContainers, type DeployContext, type EngineContainer } from '@rollcall/deploy';
import type { ProjectDefinition } from './definition.ts';
import type { Compose } from './program.ts';

type Site = Pick<DeployContext, 'name' | 'engine' | 'progress' | 'read'>;

/** The containers that Compose adds to services, alongside the running ones. */
export class Additions {
  readonly #compose: Compose;
  readonly #services: readonly string[];
  readonly #context: Site;
  readonly #before: readonly EngineContainer[];

  /** @param before the containers of the services that Compose finds, and counts, when it adds others */
  constructor(
    services: readonly string[],
    before: readonly EngineContainer[],
    compose: Compose,
    context: Site,
  ) {
    this.#services = services;
    this.#compose = compose;
    this.#context = context;
    this.#before = before;
  }

  /**
   * Returns a container for each service, because only Compose can resolve a definition and its `env_file` entries.
   * They never start, and are removed again with the volumes and networks that Compose creates for them.
   */
  async samples(definition: ProjectDefinition): Promise<EngineContainer[]> {
    const { engine } = this.#context;
    const [volumes, networks] = await Promise.all([
      absent(definition.volumes, (name) => engine.volumes.exists(name)),
      absent(definition.networks, (name) => engine.network(name)),
    ]);
    try {
      await this.make(new Map(this.#services.map((service) => [service, 1])), '--no-start');
      return await this.list();
    } finally {
      await this.removeUnstarted();
      await all(volumes, (name) => engine.removeVolume(name));
      for (const network of await all(networks, (name) => engine.network(name)))
        if (network) await engine.removeNetwork(network.id);
    }
  }

  /**
   * Makes Compose create containers from the current definitions.
   *
   * @param counts the number of additional containers, by service
   * @param mode whether they are started
   * @throws CliError `COMPOSE_FAILED`
   */
  async make(counts: ReadonlyMap<string, number>, mode: '--no-start' | '--detach'): Promise<void> {
    const { name, engine, progress } = this.#context;
    const services = [...counts.keys()];
    const scales = services.flatMap((service) => {
      const before = composedContainers([service], { name, all: this.#before }).length;
      return ['--scale', `${service}=${before + (counts.get(service) ?? 0)}`];
    });
    progress.waiting(
      `Compose to ${mode === '--detach' ? 'start' : 'create'} containers for ${services.join(', ')}`,
    );
    const command = ['up', '--no-deps', '--no-recreate', mode, ...scales, ...services];
    await this.#compose.run(command, name, engine.variables);
    progress.end();
  }

  async list(): Promise<EngineContainer[]> {
    const before = new Set(this.#before.map(({ id }) => id));
    return composedContainers(this.#services, await this.#context.read()).filter(({ id }) => !before.has(id));
  }

  /** After a rollback or an interruption, these are the containers whose turn never came. */
  async removeUnstarted(): Promise<void> {
    const unstarted = (await this.list()).filter(({ state }) => state === 'created');
    await all(unstarted, ({ id }) => this.#context.engine.remove(id));
  }

  async remove(): Promise<void> {
    await all(await this.list(), ({ id }) => this.#context.engine.remove(id));
  }
}

async function absent(
  resources: ProjectDefinition['volumes'],
  find: (name: string) => Promise<unknown>,
): Promise<string[]> {
  const names = Object.values(resources ?? {}).flatMap((each) => each?.name ?? []);
  const found = await all(names, find);
  return names.filter((_, index) => !found[index]);
}
