import type { Engine } from '../../engine/engine.ts';
import type { DesiredContainer, HostPort } from '../../model/container.ts';
import type { EngineContainer } from '../../model/engine-container.ts';
import type { FoundGateway } from '../../model/gateway.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';

/**
 * Runs the parts of a gateway on one kind of engine. All changes are idempotent, and run under the server's lock.
 * `gateway` and `context.all` are from when that lock was taken. `model` is the balancer whose image new parts run.
 */
export interface GatewayRuntime {
  /** Whether a port holder or a part of a gateway is of this kind. Apps of different kinds cannot share ports. */
  manages(container: EngineContainer): boolean;
  /** Empty if none is stored. It also works while the gateway is stopped. */
  readTable(gateway: FoundGateway, context: Pick<Cluster, 'engine'>): Promise<string>;
  /** False while the ports cannot return to their owner, such as while one of several hosts is down. */
  canHandBack?(gateway: FoundGateway): Promise<boolean>;
  openLink(
    gateway: FoundGateway,
    app: string,
    model: DesiredContainer,
    context: DeployContext,
  ): Promise<void>;
  /** Returns once the gateway accepts clients. @param replaces a new one takes over from the running one */
  openGateway(
    gateway: FoundGateway,
    model: DesiredContainer,
    replaces: boolean,
    context: DeployContext,
  ): Promise<void>;
  /** Runs a port holder in the name of the site's owner. */
  openPort(
    gateway: FoundGateway,
    port: HostPort,
    model: DesiredContainer,
    context: DeployContext,
  ): Promise<void>;
  /** Returns once the gateway serves the table. */
  applyTable(gateway: FoundGateway, text: string, context: DeployContext): Promise<void>;
  closeLink(gateway: FoundGateway, app: string, context: DeployContext): Promise<void>;
  closeGateway(gateway: FoundGateway, context: DeployContext): Promise<void>;
  /** Removes holders of the site's owner, and its networks if nothing else of that app is left. */
  closePorts(gateway: FoundGateway, ports: readonly HostPort[], context: DeployContext): Promise<void>;
}

/** Returns the runtime of an engine that runs gateways in another form than containers. */
export function ownRuntime(
  engine: Engine & { readonly gateway?: GatewayRuntime },
): GatewayRuntime | undefined {
  return engine.gateway;
}
