import { revised } from '../../engine/swarm/task-template.ts';
import { type FoundContainer, isLive } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { msg, suggest } from '../../model/message.ts';
import type { Pacing } from '../reconcile/batches.ts';
import { replaceBalancers } from './balancers.ts';
import type { SwarmContext } from './context.ts';
import { rollOut } from './roll-out.ts';
import { BALANCERS, findService, paced } from './services.ts';

/**
 * Swarm can only replace all tasks of a service. Naming one balancer restarts all of them.
 *
 * @throws CliError `USAGE` for a part of a service
 */
export async function restartTasks(
  tasks: readonly FoundContainer[],
  pacing: Pacing,
  context: SwarmContext,
): Promise<void> {
  const { name, engine, containers, watchMs } = context;
  const services = new Set(tasks.map(({ service }) => service));
  const omitted = containers.find(
    (each) => each.role === 'backend' && isLive(each) && services.has(each.service) && !tasks.includes(each),
  );
  if (omitted) {
    throw new CliError('USAGE', `Swarm cannot restart a single node of ${omitted.service}`, {
      advice: msg`Run ${suggest(`restart ${omitted.service}`)}.`,
    });
  }
  const before = await engine.state();
  const specs = [...services].flatMap((service = BALANCERS) => {
    const spec = findService(before, name, service)?.Spec;
    return spec ? [{ ...spec, TaskTemplate: revised(spec.TaskTemplate) }] : [];
  });
  for (const spec of specs.filter(({ Mode }) => Mode.Global)) await replaceBalancers(spec, before, context);
  const apps = specs.filter(({ Mode }) => Mode.Replicated).map((spec) => paced(spec, pacing, watchMs));
  await rollOut(apps, before, context);
}
