/** Has the backup program compare a restarted scratch database with the dump that was loaded into it. */

import type { StepContext } from '../../execute/step-context.ts';
import type { DesiredContainer } from '../../model/container.ts';
import { isRecoverable } from '../../model/errors.ts';
import type { DeployContext } from '../../state/context.ts';
import { BackupFailure, runBackupProgram } from '../backups/program.ts';

interface Comparison {
  /** The container that has loaded the dump, but in the network of the restarted database. */
  readonly client: Pick<DesiredContainer, 'spec' | 'imageId'>;
  /** Where the client has the dump. */
  readonly directory: string;
  readonly isUpload?: boolean;
  /** A failure is only an omission. */
  readonly isPartial?: boolean;
  /** So is a comparison that could not be made. */
  readonly isOptional?: boolean;
}

/** @throws BackupFailure */
export async function compareRestored(
  { client, directory, isUpload, isPartial, isOptional }: Comparison,
  context: DeployContext & Pick<StepContext, 'imageOf'>,
): Promise<{ readonly summaries: string[]; readonly omitted: string[] }> {
  const { spec } = client;
  context.progress.waiting(`the comparison of ${spec.backup?.service} with its dump`);
  const compare = (imageId: string) =>
    runBackupProgram({ spec, imageId }, 'compare', [...(isUpload ? ['--upload'] : []), directory], context);
  try {
    const { summary } = await compare(client.imageId).catch(async (error: unknown) => {
      if (!(error instanceof BackupFailure && error.isOutdated)) throw error;
      // A restore must not depend on an upgrade, so the present tools are added to the database's image.
      return await compare(await context.imageOf({ role: 'backend', spec, imageId: undefined }));
    });
    return { summaries: [summary], omitted: [] };
  } catch (error) {
    if (!isRecoverable(error) || context.signal.aborted) throw error;
    const isLost = error instanceof BackupFailure && error.reason === 'DATA_LOST';
    if (!(isPartial || (isOptional && !isLost))) throw error;
    const details = error instanceof BackupFailure ? error.details.slice(0, 3).join(' ') : error.message;
    const what = isLost ? 'most of the data' : 'an unknown part, because the comparison failed';
    return { summaries: [], omitted: [`${what}. ${details}`] };
  }
}
