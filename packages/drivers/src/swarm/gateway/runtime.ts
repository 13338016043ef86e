import {
  addressOf,
  CLUSTER_LABEL,
  type DeployContext,
  type DesiredContainer,
  type EngineContainer,
  type FoundGateway,
  type GatewayRuntime,
  type GatewaySite,
  type HostPort,
  hostPorts,
  PORT_LABEL,
} from '@rollcall/deploy';
import { dismissHostsWithout } from '../balancers.ts';
import type { ServiceContext, SwarmConnections } from '../context.ts';
import type { SwarmState } from '../engine/api.ts';
import type { Service, ServiceSpec } from '../engine/objects.ts';
import { IMAGE_LABEL, labelOf } from '../engine/tasks.ts';
import { ensureHelperServices, named } from '../helpers.ts';
import { isActive, swarmServiceName } from '../model.ts';
import { BALANCERS, nodeSpec, portService } from '../services.ts';
import { untilConverged } from '../wait.ts';
import { admitToGateway, gatewayContext } from './hosts.ts';
import { removeParts } from './removal.ts';
import {
  gatewayCluster,
  linkName,
  linkService,
  type PartInputs,
  serverName,
  serverService,
  sharedPortService,
  tableIn,
  tableName,
  tableService,
} from './services.ts';

/** Runs a gateway on every host. See docs/internals/swarm.md. */
export class SwarmGateway implements GatewayRuntime {
  readonly #app: SwarmConnections;

  constructor(app: SwarmConnections) {
    this.#app = app;
  }

  /** The holder of a dashboard's port is an ordinary container, so a holder's cluster decides. */
  manages({ id, labels }: EngineContainer): boolean {
    const { engine } = this.#app;
    return engine.isSwarmManaged(id) || engine.hasServices(labels[CLUSTER_LABEL] ?? '');
  }

  async readTable({ site }: FoundGateway): Promise<string> {
    return tableIn(named((await this.#app.engine.lastState()).neighbors, tableName(site)));
  }

  /** On a host that misses the empty table, the balancers would wait for the gateway forever. */
  async canHandBack({ site }: FoundGateway): Promise<boolean> {
    const { hosts } = await this.#app.engine.lastState();
    return hosts.every(({ state, clusters }) => state === 'ready' && clusters.includes(gatewayCluster(site)));
  }

  async openLink(
    gateway: FoundGateway,
    app: string,
    model: DesiredContainer,
    given: DeployContext,
  ): Promise<void> {
    const { site } = gateway;
    await admitToGateway(gateway, { ...given, ...this.#app });
    const { state, context } = await this.#read(site, given);
    const spec =
      named(state.services, linkName(app)) ??
      linkService(app, await this.#inputs(site, model, state.services));
    await run([spec], state, context);
  }

  async openGateway(
    { site }: FoundGateway,
    model: DesiredContainer,
    replaces: boolean,
    given: DeployContext,
  ): Promise<void> {
    const { state, context } = await this.#read(site, given);
    const kept = replaces ? undefined : named(state.services, serverName(site));
    const server = kept ?? serverService(await this.#inputs(site, model, []));
    if (!kept) await dismissHostsWithout(imageOf(server), context);
    // Swarm rolls back to the empty table if the first one fails.
    const table = named(state.services, tableName(site)) ?? tableService(site, server, '\n');
    await run([server, table], state, context);
  }

  async openPort(
    { site }: FoundGateway,
    port: HostPort,
    model: DesiredContainer,
    given: DeployContext,
  ): Promise<void> {
    const { state, context } = await this.#read(site, given);
    const name = swarmServiceName(site.owner, portService(port));
    const owners = named(state.neighbors, name);
    if (owners) {
      const others = state.hosts.filter(({ clusters }) => !clusters.includes(site.owner));
      await deliver(owners, others, context);
      await context.engine.api.transferService(name, context.name);
      const now = await context.engine.state();
      return await untilConverged([owners], now, context);
    }
    const spec =
      named(state.services, name) ?? sharedPortService(port, await this.#inputs(site, model, state.services));
    await run([spec], state, context);
  }

  async applyTable({ site }: FoundGateway, text: string, given: DeployContext): Promise<void> {
    const { state, context } = await this.#read(site, given);
    const current = named(state.services, tableName(site));
    const model = named(state.services, serverName(site)) ?? current;
    if (!model) return;
    await run(
      [current && tableIn(current) === text ? current : tableService(site, model, text)],
      state,
      context,
    );
  }

  async closeLink({ site }: FoundGateway, app: string, given: DeployContext): Promise<void> {
    await removeParts([linkName(app)], this.#context(site, given));
  }

  async closeGateway({ site }: FoundGateway, given: DeployContext): Promise<void> {
    const { state, context } = await this.#read(site, given);
    const table = state.services.find(({ Spec }) => Spec.Name === tableName(site));
    // An interrupted command may have written the empty table without waiting for the hosts.
    if (table?.PreviousSpec) await untilConverged([table.Spec], state, context);
    await removeParts([tableName(site), serverName(site)], context);
  }

  /** Returns the holders that the owner's balancers use to the owner, and removes all others, even those without a task. */
  async closePorts({ site }: FoundGateway, _ports: readonly HostPort[], given: DeployContext): Promise<void> {
    const { state, context } = await this.#read(site, given);
    const balancers = named(state.neighbors, swarmServiceName(site.owner, BALANCERS));
    const published = balancers && nodeSpec(balancers)?.published;
    const used = published ? hostPorts(published).map(addressOf) : [];
    for (const { Spec } of state.services) {
      const address = labelOf(Spec.TaskTemplate, PORT_LABEL);
      if (address === undefined) continue;
      if (used.includes(address)) await context.engine.api.transferService(Spec.Name, site.owner);
      else await removeParts([Spec.Name], context);
    }
  }

  #context(site: GatewaySite, given: DeployContext): ServiceContext {
    return gatewayContext(site, { ...given, ...this.#app });
  }

  async #read(site: GatewaySite, given: DeployContext) {
    const context = this.#context(site, given);
    return { context, state: await context.engine.state() };
  }

  /** @param services if they include the gateway, a new part gets its image, which even the hosts that are down have */
  async #inputs(
    site: GatewaySite,
    model: DesiredContainer,
    services: readonly Service[],
  ): Promise<PartInputs> {
    const { engine, images } = this.#app;
    const server = named(services, serverName(site))?.TaskTemplate;
    return {
      site,
      image: server?.ContainerSpec.Image ?? (await images.publish(model)).name,
      imageId: (server && labelOf(server, IMAGE_LABEL)) ?? model.imageId,
      log: (await engine.defaultsFor(model)).log,
      managerId: engine.managerId,
    };
  }
}

const imageOf = ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec.Image;

/** A gateway also runs on the hosts of other apps, which may lack its image. */
async function run(
  specs: readonly ServiceSpec[],
  before: SwarmState,
  context: ServiceContext,
): Promise<void> {
  for (const spec of specs) {
    if (!before.services.some(({ Spec }) => imageOf(Spec) === imageOf(spec)))
      await deliver(spec, before.hosts, context);
  }
  await ensureHelperServices(specs, before, context);
}

async function deliver(
  spec: ServiceSpec,
  hosts: SwarmState['hosts'],
  { images }: ServiceContext,
): Promise<void> {
  await images.deliver([{ name: imageOf(spec), title: "the gateway's image" }], hosts.filter(isActive));
}
