/** Keeps a plan from silently deleting the data that containers hold outside their mounts. */

import { serviceChanges } from '../../execute/change.ts';
import type { StepContext } from '../../execute/step-context.ts';
import type { Step } from '../../execute/steps.ts';
import { call } from '../../execute/steps.ts';
import type { FoundContainer } from '../../model/container.ts';
import { CliError, isRecoverable } from '../../model/errors.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { Around, CheckedPlan, Plan } from '../../plan/planning.ts';
import type { Placement } from '../../plan/scheduler.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';
import { History } from '../../state/releases/history.ts';
import { all } from '../../support/async.ts';
import type { Examined } from './examine.ts';
import { examine } from './examine.ts';
import { keepContainer } from './keep-container.ts';
import { keepCopy } from './keep-copy.ts';
import { aroundMoves, findMoves, movedLocations, withMovedVolumes } from './moves.ts';
import { bypassedVolumeRisks, lossRisks, oversizeRisks, relocationRisks, unreadRisks } from './risks.ts';

/** A command plans again after it has shipped its images, from the same snapshot. */
const examinations = new WeakMap<Cluster['all'], Map<string, Promise<Examined | CliError | undefined>>>();

/** @param replan plans again, with a step around the changes of the services */
export async function guardUnmountedData(
  planned: CheckedPlan,
  placement: Placement,
  replan: (desired: DesiredApp, around: Around) => Plan,
  context: DeployContext,
): Promise<CheckedPlan> {
  const { engine } = context;
  const { files } = engine;
  const { desired } = planned;
  // A preview's data is temporary, and `down --volumes` asks for the deletion.
  if (!files || desired.previewOf || desired.teardown?.deletesVolumes) return planned;
  const disposableOf = ({ service, spec }: FoundContainer) =>
    [spec, desired.workloads?.find((each) => each.service === service)?.spec].flatMap(
      (each) => each?.extras?.disposable ?? [],
    );
  const read = (container: FoundContainer) =>
    examine(container, disposableOf(container), files, engine).catch((error: unknown) =>
      isRecoverable(error) ? error : Promise.reject(error),
    );
  const known = examinations.get(context.all) ?? new Map<string, ReturnType<typeof read>>();
  examinations.set(context.all, known);
  const removed = removedContainers(planned, placement).filter((each) => !disposableOf(each).includes('/'));
  const results = await all(
    removed.filter(({ spec }) => !spec?.readOnly),
    async (container) => {
      const reading = known.get(container.id) ?? read(container);
      known.set(container.id, reading);
      return { container, result: await reading };
    },
  );
  const examined = results.flatMap(({ result }) => (result instanceof CliError ? [] : (result ?? [])));
  const suspects = results.filter(({ result }) => result instanceof CliError || result?.locations.length);
  const moves = await findMoves(examined, desired, context);

  const withoutMoved = (now: Examined): Examined => {
    const moved = examined
      .filter(({ container }) => container.id === now.container.id)
      .flatMap((each) => moves.flatMap((move) => movedLocations(move, each)));
    return {
      ...now,
      locations: now.locations.filter(({ path }) => !moved.some((each) => each.path === path)),
    };
  };
  const risks = [
    ...results.flatMap(({ container, result }) =>
      !result || result instanceof CliError ? unreadRisks(container, result, desired) : [],
    ),
    ...(await lossRisks(examined.map(withoutMoved), desired, files)),
    ...(await oversizeRisks(examined, files)),
    ...moves.flatMap(relocationRisks),
    ...(
      await all(
        removed.filter(({ spec }) => spec?.readOnly),
        (each) => bypassedVolumeRisks(each, engine),
      )
    ).flat(),
  ];
  // The app has kept writing since the plan.
  const copyData = async ({ id }: FoundContainer, step: StepContext) => {
    const suspect = suspects.find(({ container }) => container.id === id);
    if (!suspect) return;
    const found = [await read(suspect.container), suspect.result].find(
      (each): each is Examined => each !== undefined && !(each instanceof CliError),
    );
    if (found) await keepCopy(withoutMoved(found), files, step);
  };
  let history: Promise<History> | undefined;
  const currentRelease = async () => {
    history ??= History.read(context);
    return (await history).current?.number ?? 0;
  };
  const beforeRemoval = async (container: FoundContainer, step: StepContext) => {
    await copyData(container, step);
    const { spec, compose, isByHand } = container;
    const disposable = disposableOf(container);
    // Compose would count a kept container as one of its service.
    if (!runsApp(container) || spec?.readOnly || compose || isByHand || disposable.includes('/'))
      return false;
    const { writtenCount = 0 } = examined.find((each) => each.container.id === container.id) ?? {};
    return await keepContainer(container, { files, disposable, writtenCount, currentRelease }, step);
  };
  if (risks.length + moves.length === 0) return { ...planned, beforeRemoval };
  // A scheduler removes its containers by itself, so theirs are copied while they run.
  const operations = suspects
    .filter(({ container }) => placement.scheduler?.owns(container))
    .map(({ container }) => call('keep files', (step) => copyData(container, step)));
  const moving = moves.length > 0 ? withMovedVolumes(desired, moves) : desired;
  const { steps, changes } =
    moves.length > 0
      ? replan(moving, (main, planning) => aroundMoves(main, moves, files, planning))
      : planned;
  return { ...planned, desired: moving, changes, steps: [{ risks, operations }, ...steps], beforeRemoval };
}

function removedContainers(
  { steps, changes, desired }: CheckedPlan,
  { observed, scheduler }: Placement,
): FoundContainer[] {
  const ids = new Set(removedIn(steps));
  const isRescheduled = (container: FoundContainer) =>
    scheduler?.owns(container) &&
    ((desired.teardown && desired.teardown.service === undefined) ||
      serviceChanges(changes).some(
        ({ service, action, count, countBefore }) =>
          service === container.service &&
          (count < countBefore || action === 'replace' || action === 'restart'),
      ));
  return [...observed.containers, ...observed.leaving]
    .filter((each) => ids.has(each.id) || isRescheduled(each))
    .filter((each) => runsApp(each) && !each.spec?.isJob);
}

/** Whether it has run one of the user's programs. */
function runsApp({ role, state, spec }: FoundContainer): boolean {
  return role !== 'balancer' && state !== 'created' && !(spec?.isBuiltIn || spec?.app);
}

function removedIn(steps: readonly Step[]): string[] {
  return steps
    .flatMap(({ operations, cleanup = [] }) => [...operations, ...cleanup])
    .flatMap((operation) => {
      if (operation.do === 'together') return operation.branches.flatMap(removedIn);
      return operation.do === 'remove' ? operation.containers.flatMap(({ id }) => id ?? []) : [];
    });
}
