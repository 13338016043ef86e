import type { Operation, StepContext } from '@rollcall/deploy';
import type { SwarmEngine } from './engine/swarm-engine.ts';
import type { HostEngines } from './host-engines.ts';
import type { ImageDelivery } from './image-delivery.ts';

export interface SwarmContext extends StepContext {
  readonly engine: SwarmEngine;
  readonly hosts: HostEngines;
  readonly images: ImageDelivery;
}

/** Makes an operation that runs with the Swarm's connections. */
export type Act = (name: string, run: (context: SwarmContext) => Promise<unknown>) => Operation;
