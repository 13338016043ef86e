/** Plain containers run their image as it is. There is never more than one running in a slot. */

import { followToExit, untilCompleted } from '../execute/job.ts';
import { call, type Operation, removal, type Step } from '../execute/steps.ts';
import { type DesiredContainer, type FoundContainer, isLive } from '../model/container.ts';
import { differences } from '../model/differences.ts';
import { defaultPrefix, type Names } from '../model/names.ts';
import { groupBySlot } from '../model/nodes.ts';
import { UNRESOLVED, type Workload } from '../state/workload.ts';
import { createAhead, stopFirst } from './replacement.ts';

/** Replicas are replaced one at a time, and additional ones start together. */
export function planPlain(
  workload: Workload,
  found: readonly FoundContainer[],
  names: Names,
  mustBeHealthy: boolean,
): Step[] {
  const { count } = workload;
  const slots = groupBySlot(found).map(({ first, more }) => [first, ...more]);
  const steps = (containers: readonly FoundContainer[]) =>
    planSlot(workload, containers, names, mustBeHealthy);
  if (count === 1 && slots.length <= 1) return steps(found);
  const branches = Array.from({ length: Math.max(0, count - slots.length) }, () => steps([]));
  return [
    ...removal(slots.slice(count).flat(), `scaled to ${count}`),
    ...slots.slice(0, count).flatMap(steps),
    ...(branches.length > 0 ? [{ operations: [{ do: 'together', branches } as const] }] : []),
  ];
}

/**
 * Starts or replaces one container of a service, and waits until it is ready. A job runs to completion.
 *
 * The old container is removed only when the new one is ready. So an interruption never loses its anonymous volumes,
 * and a failure restarts it.
 *
 * @param mustBeHealthy another service depends on it with `service_healthy`
 */
function planSlot(
  { service, spec, imageId = UNRESOLVED, isUnverified }: Workload,
  found: readonly FoundContainer[],
  names: Names,
  mustBeHealthy: boolean,
): Step[] {
  const successor = (): DesiredContainer => {
    const node = names.take(defaultPrefix(service));
    return { node, role: 'plain', spec, imageId, ...(found[0] && { slot: found[0].slot }) };
  };
  if (spec.isJob) return [jobStep(successor(), found)];

  const current = found.find((each) => differences(each, { spec, imageId }).length === 0);
  const container = current ?? successor();
  const old = found.filter((each) => each !== current);
  if (current?.isFinished && !mustBeHealthy) return removal(old, 'replaced');
  const starting =
    'id' in container ? { create: [], start: [container] } : { create: [container], start: [] };
  // After an interrupted update, the oldest is the one that last worked.
  const [previous, ...others] = old.toSorted((a, b) => a.createdAt.getTime() - b.createdAt.getTime());
  const awaiting: Operation = {
    do: 'await plain',
    container,
    mustBeHealthy,
    isNew: !current || current.state === 'created' || isUnverified === true,
    replacesServer: old.some(({ state }) => state === 'running'),
  };
  const unfinished = old.filter(({ isFinished }) => !isFinished);
  const step: Step = {
    operations: [...stopFirst({ ...starting, old: unfinished }), awaiting],
    ...(previous && { cleanup: [{ do: 'remove', containers: old, why: undefined }] }),
    ...(previous?.isFinished && {
      rollback: {
        operations: [{ do: 'remove', containers: [container], why: 'rollback' }],
        outcome: `The next deploy runs ${service} again.`,
      },
    }),
    ...(previous &&
      !previous.isFinished &&
      // Without its peer, it cannot start again. The rollback of the app replaces both.
      !previous.losesPeer && {
        rollback: {
          operations: [
            { do: 'retire', containers: [container, ...others] },
            { do: 'start', create: [], start: [previous] },
            // Until here, the failed container shows the next command that the previous one may be retired.
            { do: 'remove', containers: [container], why: 'rollback' },
            { do: 'await plain', container: previous, mustBeHealthy },
          ],
          outcome: `The previous container of ${service} is running again.`,
        },
      }),
  };
  return current ? [step] : [{ operations: createAhead(starting) }, step];
}

/** The exited container stays, as a record of the run. As in Compose, there is no timeout. */
function jobStep(job: DesiredContainer, old: readonly FoundContainer[]): Step {
  // An interrupted deploy leaves its job running, and a migration must never run twice at once.
  const earlier = old.filter((each) => isLive(each) && each.spec?.isJob);
  return {
    operations: [
      ...earlier.map(({ id }) => call('await job', (context) => followToExit(id, context))),
      { do: 'create', containers: [job] },
      { do: 'remove', containers: old, why: undefined },
      { do: 'start', create: [job], start: [] },
      call('await job', (context) => untilCompleted(job, context)),
    ],
  };
}
