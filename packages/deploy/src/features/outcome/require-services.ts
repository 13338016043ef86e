/** No change ends without a look at the whole app. */

import { CliError } from '../../model/errors.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { DriverContext } from '../../plan/driver.ts';
import { History } from '../../state/releases/history.ts';
import type { ReleasedService } from '../../state/releases/release.ts';
import { abbreviate } from '../../support/message.ts';
import { compareWithRelease, downError, downText } from './down-services.ts';
import { FailedChange } from './outcome.ts';

/**
 * Reports the services that are down after a change, and records those that need no container. Call it under the lock.
 *
 * @throws CliError `NODE_DOWN` if the command would report such a service as running; the others get a warning
 */
export async function requireServices(desired: DesiredApp, context: DriverContext): Promise<void> {
  const { whole, workloads = [], obsolete = [], teardown, coversApp } = desired;
  if (teardown && teardown.service === undefined) return;
  const [cluster, history] = await Promise.all([context.read(), History.read(context)]);
  const countOf = (service: string) => workloads.find((each) => each.service === service)?.count;
  const isDropped = ({ service, spec }: ReleasedService) =>
    obsolete.some((each) => each.service === service) ||
    countOf(service) === 0 ||
    (whole === 'deploy' && spec.isFromFile === true && countOf(service) === undefined);

  const { down, idle } = await compareWithRelease(cluster, history, isDropped);
  if (String(idle) !== String(history.app.idle ?? []))
    await history.setApp({ ...history.app, idle: [...idle] });

  const isCovered = ({ service }: { readonly service: string }) =>
    coversApp || (whole !== undefined && countOf(service) !== undefined);
  if (down.some(isCovered)) {
    const names = down.map(({ service }) => service);
    const error = downError(
      down,
      `the change is complete, but ${context.name} runs without ${abbreviate(names)}`,
    );
    // With the names, the webhook does not take this for a rollback.
    throw new FailedChange(error, error.adviceText, names, false);
  }
  for (const each of down) context.progress.warn(downText(each));
}

/** Adds the services that are down to the failure of a change, which they may have caused. */
export async function withDownServices(error: CliError, context: DriverContext): Promise<CliError> {
  try {
    const [cluster, history] = await Promise.all([context.read(), History.read(context)]);
    const { down } = await compareWithRelease(cluster, history);
    return down.length > 0 ? error.withAdvice(...down.map(downText)) : error;
  } catch (second) {
    if (!(second instanceof CliError)) throw second;
    return error;
  }
}
