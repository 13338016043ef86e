import type { Cluster } from '../../cluster/cluster.ts';
import { clearPending } from '../../cluster/pending.ts';
import type { ImageHost } from '../../images/obtain.ts';
import { CliError, type CliErrorCode } from '../../model/errors.ts';
import { msg, suggest } from '../../model/message.ts';
import type { Change } from '../converge/changes.ts';
import type { ConvergeOptions } from '../converge/converge.ts';
import { type Convergence, converge } from '../converge/converge.ts';
import { isSameService, serviceContainers, serviceKeys } from '../converge/target.ts';
import type { Orchestrator } from '../orchestrator.ts';
import type { Release } from './release.ts';
import { planRestoration } from './restore.ts';

/** After these errors, the command can no longer change the cluster. */
const FINAL: readonly CliErrorCode[] = ['ENGINE_ABSENT', 'CLUSTER_TAKEN_OVER'];

/**
 * Changes the services, and returns all of them to a release if that fails part-way.
 *
 * @param fallback undefined if there is no release yet. The containers then stay, and the next run continues.
 * @throws CliError the cause of the failure, with the outcome as advice
 */
export async function convergeOrRestore(
  convergence: Convergence,
  fallback: Release | undefined,
  orchestrator: Orchestrator,
  rollout: ConvergeOptions,
  host: ImageHost,
): Promise<void> {
  const before = await orchestrator.read();
  try {
    await converge(convergence, orchestrator, rollout, host);
  } catch (error) {
    if (!(error instanceof CliError) || !fallback || FINAL.includes(error.code)) throw error;
    const outcome = await restore(fallback, convergence.changes, before, orchestrator, rollout, host).catch(
      (second: unknown) => {
        if (!(second instanceof CliError)) throw second;
        return [
          msg`The rollback to release ${fallback.number} failed: ${second.message}. Try ${suggest('rollback')}.`,
        ];
      },
    );
    // A container that never became ready has been removed with the rest.
    const advice = error.adviceText.filter((line) => !String(line).startsWith('The container was kept'));
    throw new CliError(error.code, error.message, { advice: [...advice, ...outcome], cause: error });
  }
}

/** @returns the outcome, as advice */
async function restore(
  release: Release,
  attempted: readonly Change[],
  before: Cluster,
  orchestrator: Orchestrator,
  rollout: ConvergeOptions,
  host: ImageHost,
): Promise<string[]> {
  const restoration = await planRestoration(release, await orchestrator.read(), serviceContainers(before));
  // An earlier, interrupted deploy may have changed more of the app. Services outside the app are left alone.
  const fromFile = serviceKeys(serviceContainers(before).filter(({ spec }) => spec?.isFromFile));
  const changes = restoration.changes.filter(
    (change) =>
      change.action !== 'start' && [...attempted, ...fromFile].some((each) => isSameService(each, change)),
  );
  if (changes.length > 0) {
    host.progress.note(
      `returning ${changes.map(({ service }) => service).join(', ')} to release ${release.number}`,
    );
    // The release has served before, and there is nothing better to fall back to.
    await converge({ ...restoration, changes }, orchestrator, { ...rollout, watch: 0 }, host);
  }
  await clearPending(before);
  return [...restoration.notes, `The app runs release ${release.number}.`];
}
