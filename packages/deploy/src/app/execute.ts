/** Every command that changes a cluster ends here. */

import { runSteps } from '../execute/run-steps.ts';
import { Journal, type StepContext } from '../execute/step-context.ts';
import { Watch } from '../execute/watch.ts';
import { requireServices, withDownServices } from '../features/outcome/require-services.ts';
import { Interruption, isRecoverable } from '../model/errors.ts';
import type { Failure } from '../plan/desired.ts';
import { type DriverContext, imageResolver } from '../plan/driver.ts';
import type { CheckedPlan } from '../plan/planning.ts';
import { all } from '../support/async.ts';
import { checkedPlan } from './checked-plan.ts';

/**
 * Runs a plan under the cluster's lock. It releases the lock before it waits for workers that are still in a job.
 *
 * @throws CliError the cause of a failure, with the outcome of the rollback as advice
 */
export async function execute(plan: CheckedPlan, context: DriverContext): Promise<void> {
  const { desired, steps, changes } = plan;
  const journal = new Journal();
  const stepContext = await beginExecution(plan, journal, context);
  let isOpen = false;
  try {
    for (const step of steps) {
      if (step.release === 'commit') isOpen = false;
      await runSteps([step], stepContext);
      if (step.release === 'begin') isOpen = true;
    }
  } catch (error) {
    if (desired.coversApp && isRecoverable(error)) throw await withDownServices(error, context);
    if (!isOpen || !isRecoverable(error) || !desired.record?.recover) throw error;
    const apply: Failure['apply'] = async (fallback, cluster) => {
      // The release has served before, and there is nothing better to fall back to.
      const again = { ...context, ...cluster, watchMs: 0, renewsVolumes: false };
      const back = await checkedPlan(fallback, again);
      await runSteps(back.steps, await beginExecution(back, new Journal(), again));
    };
    throw await desired.record.recover({ error, changes, progress: context.progress, apply });
  }
  await requireServices(desired, context);
  if (journal.leaving.size > 0) await awaitLeaving(stepContext);
}

/** @throws Interruption at once on Ctrl-C, because the workers exit without this command */
async function awaitLeaving({ journal, progress, signal, unlock }: StepContext): Promise<void> {
  await unlock({ isFinal: true });
  const nodes = [...journal.leaving.keys()].join(', ');
  progress.waiting(`the last job of ${nodes}; Ctrl-C does not affect it`);
  await new Promise((resolve, reject) => {
    const interrupt = () =>
      reject(new Interruption(`the change is complete, and the last job of ${nodes} continues`));
    if (signal.aborted) return interrupt();
    signal.addEventListener('abort', interrupt, { once: true });
    all([...journal.leaving.values()], (finish) => finish()).then(resolve, reject);
  });
}

async function beginExecution(
  { desired, secrets, beforeRemoval }: CheckedPlan,
  journal: Journal,
  context: DriverContext,
): Promise<StepContext> {
  const isRollback = desired.whole === 'rollback';
  return {
    ...context,
    secrets,
    isRollback,
    journal,
    imageOf: imageResolver(context.driver),
    beforeRemoval,
    watch: await Watch.start([], context),
  };
}
