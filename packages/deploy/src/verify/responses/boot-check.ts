/** Chooses the request by which a new node without a health check finds out that its app has booted. */

import { BOOT_CHECK, BOOT_STATUSES, formatBootCheck } from '@rollcall/backend/internal';
import type { DesiredContainer, Environment, FoundContainer } from '../../model/container.ts';
import { isLive, liveBalancers } from '../../model/container.ts';
import { checkVariable, routesVariable } from '../../model/service-variables.ts';
import type { DeployContext } from '../../state/context.ts';
import { readyTimeoutFor } from '../readiness/timeouts.ts';
import { probeTarget, sendRequest } from './probe.ts';
import { probedUrls, probeRequest } from './probe-plan.ts';

/** For the drain of a predecessor that stops first, and for a server whose clock is ahead. */
const MARGIN_MS = 60_000;

/** @returns the variables for a new node; none if the old nodes do not serve its first route either */
export async function bootCheckVariables(
  next: Pick<DesiredContainer, 'spec' | 'imageId'>,
  old: readonly FoundContainer[],
  context: DeployContext,
): Promise<Environment> {
  const { engine, read } = context;
  const { service, routes, env: own } = next.spec;
  // The nodes of the last batch run longest.
  const node = old.findLast((each) => each.service === service && isLive(each));
  const target = node && !own[checkVariable.name] ? await probeTarget(engine, node) : undefined;
  if (!target) return {};
  const env = {
    [routesVariable.name]: routes?.join() ?? target.env[routesVariable.name] ?? '',
    ROLLCALL_SERVICE: service ?? '',
    ...own,
  };
  const [url] = probedUrls(env);
  const [balancer] = url ? liveBalancers((await read()).containers) : [];
  if (!url || !balancer) return {};
  const response = await sendRequest(engine, balancer, target, url);
  if (!response || 'error' in response || BOOT_STATUSES.includes(response.status)) return {};
  const until = Date.now() + (await readyTimeoutFor([next], context)) + MARGIN_MS;
  return { [BOOT_CHECK]: formatBootCheck({ until, ...probeRequest(url, env) }) };
}
