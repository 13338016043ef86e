import { CliError } from '../../model/errors.ts';
import { msg, suggest, type Text } from '../../model/message.ts';
import type { Progress } from '../../model/progress.ts';

/**
 * Runs a rollback, and returns the error that caused it with the outcome as advice.
 *
 * @param names what is rolled back
 */
export async function afterRollback(
  error: CliError,
  names: readonly string[],
  progress: Progress,
  rollBack: () => Promise<void>,
): Promise<CliError> {
  progress.note(`${error.message}; rolling back ${names.join(', ')}`);
  let advice: Text = `${names.join(', ')} ${names.length === 1 ? 'was' : 'were'} rolled back.`;
  try {
    await rollBack();
  } catch (second) {
    if (!(second instanceof CliError)) throw second;
    advice = msg`The rollback failed: ${second.message}. See ${suggest('ps')}.`;
  }
  return error.withAdvice(advice);
}
