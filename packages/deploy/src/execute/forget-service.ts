import type { Engine } from '../engine/engine.ts';
import { type FoundContainer, liveBalancers } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { readCluster } from '../state/cluster.ts';
import type { DeployContext } from '../state/context.ts';
import { readNodes } from '../state/overview/read-nodes.ts';
import { all, poll } from '../support/async.ts';
import { msg, suggest } from '../support/message.ts';

/** This program in a balancer's container releases the routes of a service without nodes. */
const FORGET = '/opt/rollcall/bin/forget-service';
/** Exit codes for a command that does not exist: balancers of that release drop the routes with the last node. */
const NO_SUCH_COMMAND = [126, 127];
const RETRY_MS = 200;
/** Balancers remember a killed node, and therefore its service, for about 30 s. */
const TIMEOUT_MS = 90_000;

/**
 * Makes every balancer release the routes of a service whose nodes were removed.
 *
 * It is repeated until none of them shows the service: a balancer that does not know yet that a node has left would
 * learn the routes from it again.
 *
 * @throws CliError `SERVICE_KEPT` when one still shows it after the timeout
 */
export async function forgetService(
  service: string,
  context: Pick<DeployContext, 'engine' | 'name' | 'progress' | 'clock' | 'signal'>,
): Promise<void> {
  const { engine, progress } = context;
  let problems: string[] = [];
  let others: string[] = [];
  progress.waiting(`the balancers to release the routes of ${service}`);
  const isForgotten = await poll(context, { everyMs: RETRY_MS, timeoutMs: TIMEOUT_MS }, async () => {
    const cluster = await readCluster(context);
    problems = (
      await all(liveBalancers(cluster.containers), (each) => forgetAt(each, service, engine))
    ).flat();
    const { services, nodes } = await readNodes(cluster);
    others = nodes.filter((each) => each.service === service).map(({ node }) => node);
    return problems.length === 0 && !services.some((each) => each.service === service);
  });
  if (isForgotten) return progress.end();
  const hint =
    others.length > 0
      ? `It has nodes outside this cluster's containers: ${others.join(', ')}. Stop them, then try again.`
      : msg`Check ${suggest('logs ha')}, then try again.`;
  throw new CliError('SERVICE_KEPT', `the balancers did not release the service "${service}"`, {
    advice: [...problems, hint],
  });
}

/** @returns what went wrong; empty for nothing */
async function forgetAt({ id, node }: FoundContainer, service: string, engine: Engine): Promise<string[]> {
  const result = await engine.exec(id, [FORGET, service]);
  if (!result || result.exitCode === 0 || NO_SUCH_COMMAND.includes(result.exitCode)) return [];
  return [`${node} did not release the routes: ${result.stderr.trim()}`];
}
