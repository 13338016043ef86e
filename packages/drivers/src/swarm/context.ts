import type { DeployContext, Operation, StepContext } from '@rollcall/deploy';
import type { SwarmEngine } from './engine/swarm-engine.ts';
import type { HostEngines } from './host-engines.ts';
import type { ImageDelivery } from './image-delivery.ts';

export interface SwarmConnections {
  readonly engine: SwarmEngine;
  readonly hosts: HostEngines;
  readonly images: ImageDelivery;
}

/** Enough to change services and to wait for them, but not to run steps. */
export type ServiceContext = DeployContext & SwarmConnections;
export type SwarmContext = StepContext & SwarmConnections;

/** Makes an operation that runs with the Swarm's connections. */
export type Act = (name: string, run: (context: SwarmContext) => Promise<unknown>) => Operation;
