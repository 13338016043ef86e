import type { SwarmEngine } from '../../engine/swarm/swarm-engine.ts';
import type { DeployContext } from '../context.ts';
import type { ImageDelivery } from './image-delivery.ts';

export interface SwarmContext extends DeployContext {
  readonly engine: SwarmEngine;
  readonly images: ImageDelivery;
}
