/** The operations of `add`, `drain` and `maintenance`. */

import { type FoundContainer, liveBalancers } from '../model/container.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import { CliError } from '../model/errors.ts';
import type { DeployContext } from '../state/context.ts';
import { setDrained } from '../state/node-status.ts';
import { readerWithUnmanagedNodes } from '../state/unmanaged.ts';
import { all } from '../support/async.ts';
import { msg, suggest } from '../support/message.ts';
import { untilReady } from '../verify/readiness/wait.ts';
import { type DrainResult, untilDrained } from './drain.ts';
import { appSidecars } from './networks.ts';

/** This program is in every balancer's container. The balancers share the mode with each other. */
const MAINTENANCE = '/opt/rollcall/bin/maintenance';

export async function drainNode(node: FoundContainer, context: DeployContext): Promise<DrainResult> {
  await setDrained(context.engine, node, true);
  return await untilDrained(node, context);
}

export async function undrainNode(node: FoundContainer, context: DeployContext): Promise<void> {
  await setDrained(context.engine, node, false);
  await untilReady([node.node], { ...context, read: readerWithUnmanagedNodes(context) });
}

export async function connectApp(app: EngineContainer, { engine, name }: DeployContext): Promise<void> {
  await engine.connect(name, app.id);
}

/** Only a sidecar's label records that `add` connected the app. Without one, the app would block `down`. */
export async function disconnectUnlessAdded(app: EngineContainer, { read }: DeployContext): Promise<void> {
  const { containers, engine, name } = await read();
  if (appSidecars(app.name, containers).length === 0) await engine.disconnect(name, app.id);
}

/** @throws CliError `NODE_DOWN` */
export async function setMaintenance(
  service: string,
  mode: string,
  { engine, containers }: DeployContext,
): Promise<void> {
  await all(liveBalancers(containers), async ({ id, node }) => {
    const result = await engine.exec(id, [MAINTENANCE, mode, service]);
    if (!result || result.exitCode === 0) return;
    const problem = `${node}: ${result.stderr.trim()}`;
    throw new CliError('NODE_DOWN', `a balancer could not change the maintenance mode: ${problem}`, {
      advice: problem.includes('the limit of')
        ? 'First take another service out of maintenance mode, with --undo.'
        : msg`Older balancers do not support maintenance mode. Run ${suggest('upgrade')}.`,
    });
  });
}
