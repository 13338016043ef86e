import { randomBytes } from 'node:crypto';
import { runSteps } from '../../execute/run-steps.ts';
import type { StepContext } from '../../execute/step-context.ts';
import { call, type Step } from '../../execute/steps.ts';
import { mountOf } from '../../model/mounts.ts';
import { plannedMounts } from '../../plan/risks/data.ts';
import { containersOf, serviceContainers, type Workload } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { ownersOf, repositoryDirectories } from './desired.ts';
import { planParts } from './parts.ts';
import { planRestore, snapshotChange } from './plan.ts';
import type { RestoreTarget } from './stage.ts';
import { keptName } from './swap.ts';

/** Restores the data of services that do not run yet. Their named volumes, copies and networks must exist. */
export function fillVolumes(targets: readonly RestoreTarget[]): Step[] {
  if (targets.length === 0) return [];
  const changes = targets.map((each) => snapshotChange('restore', each));
  return [
    {
      changes,
      operations: [
        call('fill volumes', async (context) => fill(targets, { ...context, ...(await context.read()) })),
      ],
    },
  ];
}

async function fill(unresolved: readonly RestoreTarget[], context: StepContext): Promise<void> {
  const { name, engine, journal } = context;
  const targets = await all(unresolved, async ({ workload, ...target }) => ({
    ...target,
    workload: workload && { ...workload, imageId: await context.imageOf(workload) },
  }));
  const created: string[] = [];
  const mountsOf = async (workload: Workload) => {
    const existing = containersOf(workload, serviceContainers(context)).flatMap(({ mounts }) => mounts);
    const planned = plannedMounts(workload.spec, await engine.imageVolumes(await context.imageOf(workload)));
    return planned.map(
      ({ path, source = existing.find((each) => each.path === path)?.source, isWritable }) => {
        // With such a name, later containers inherit it like any anonymous volume.
        const volume = source ?? randomBytes(32).toString('hex');
        if (!source) created.push(volume);
        return { ...mountOf(path, volume), isWritable };
      },
    );
  };
  const owners = await ownersOf(targets, mountsOf, context);
  const parts = planParts(owners, repositoryDirectories(targets.map(({ backup }) => backup)));
  const services = owners.map(({ service }) => service);
  const record = { services, kept: keptName(name, new Date()), parts, writers: [], migrates: false };
  const placement = { observed: { containers: [], leaving: [] }, scheduler: undefined };
  try {
    await runSteps(planRestore({ mode: 'fill', record, writers: [], targets }, placement), context);
  } catch (error) {
    await all(created, (volume) => engine.removeVolume(volume));
    throw error;
  }
  for (const { service, path, source } of parts.filter((part) => created.includes(part.source)))
    journal.filled.set(service, { ...journal.filled.get(service), [path]: `${source}:${path}` });
}
