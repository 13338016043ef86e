/** On a Swarm, a helper is a global service with the options of its container. `removeServices` removes it. */

import type { ServiceContext } from './context.ts';
import type { SwarmState } from './engine/api.ts';
import type { Service, ServiceSpec } from './engine/objects.ts';
import { untilConverged } from './wait.ts';

export function named(services: readonly Service[], name: string): ServiceSpec | undefined {
  return services.find(({ Spec }) => Spec.Name === name)?.Spec;
}

/** Writes the specs that are not from `before`, and waits for all. Swarm rolls back an update that fails. */
export async function ensureHelperServices(
  specs: readonly ServiceSpec[],
  before: SwarmState,
  context: ServiceContext,
): Promise<void> {
  const { api } = context.engine;
  for (const spec of specs) {
    const current = named(before.services, spec.Name);
    if (spec !== current) await (current ? api.updateService(spec) : api.createService(spec));
  }
  await untilConverged(specs, before, context);
}
