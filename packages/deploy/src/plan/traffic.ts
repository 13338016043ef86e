/** Plans the changes to which containers receive requests: `add`, `remove`, `drain` and `maintenance`. */
import { setDrained } from '../cluster/node-status.ts';
import { readerWithUnmanagedNodes } from '../cluster/unmanaged.ts';
import type { DeployContext } from '../context.ts';
import { type DrainResult, untilDrained } from '../drain.ts';
import { appSidecars, disconnectApps } from '../execute/networks.ts';
import { all } from '../model/async.ts';
import {
  type DesiredContainer,
  displayName,
  type FoundContainer,
  liveBalancers,
} from '../model/container.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import { CliError } from '../model/errors.ts';
import { msg, suggest } from '../model/message.ts';
import { untilReady } from '../readiness/wait.ts';
import { otherChange } from './changes.ts';
import { call, type Step } from './steps.ts';

/** This program is in every balancer's container. The balancers share the mode with each other. */
const MAINTENANCE = '/opt/rollcall/bin/maintenance';

export interface DesiredTraffic {
  readonly added?: AddedApp;
  /** The sidecar of a container that leaves the cluster. */
  readonly removed?: FoundContainer;
  readonly drained?: { readonly node: FoundContainer; report(result: DrainResult): void };
  readonly undrained?: FoundContainer;
  readonly maintenance?: { readonly service: string; readonly isOn: boolean };
}

/** A container of the user's that joins the cluster through a sidecar. */
interface AddedApp {
  readonly app: EngineContainer;
  readonly isConnected: boolean;
  readonly sidecar: DesiredContainer;
  readonly old: FoundContainer | undefined;
}

export function planTraffic({ added, removed, drained, undrained, maintenance }: DesiredTraffic): Step[] {
  return [
    added && addStep(added),
    removed && removeStep(removed),
    drained && drainStep(drained.node, drained.report),
    undrained && undrainStep(undrained),
    maintenance && maintenanceStep(maintenance.service, maintenance.isOn),
  ].filter((step) => step !== undefined);
}

function addStep({ app, isConnected, sidecar, old }: AddedApp): Step {
  const { node, spec } = sidecar;
  const change = otherChange(
    old ? 'replace' : 'create',
    node,
    `sidecar for port ${spec.env['ROLLCALL_PORT']} of ${app.name}`,
  );
  const operations: Step['operations'] = [
    ...(old ? [{ do: 'remove', containers: [old], why: 'replaced' } as const] : []),
    { do: 'start', create: [sidecar], start: [] },
    { do: 'await', nodes: [node], keeps: true },
  ];
  if (isConnected) return { changes: [change], operations };
  return {
    changes: [otherChange('connect', app.name, "to the cluster's network"), change],
    operations: [call('connect app', ({ engine, name }) => engine.connect(name, app.id)), ...operations],
    // The original error is more useful than a failure of this cleanup.
    always: [call('disconnect app', (context) => disconnectUnlessAdded(app, context).catch(() => undefined))],
  };
}

/** Only a sidecar's label records that `add` connected the app. Without one, the app would block `down`. */
async function disconnectUnlessAdded(app: EngineContainer, { read }: DeployContext): Promise<void> {
  const { containers, engine, name } = await read();
  if (appSidecars(app.name, containers).length === 0) await engine.disconnect(name, app.id);
}

function removeStep(sidecar: FoundContainer): Step {
  return {
    changes: [
      otherChange('remove', sidecar.node, 'sidecar', `the container ${sidecar.spec?.app?.name} is kept`),
    ],
    operations: [{ do: 'remove', containers: [sidecar], why: 'app removed from the cluster' }],
    cleanup: [call('disconnect apps', (context) => disconnectApps([sidecar], context))],
  };
}

function drainStep(node: FoundContainer, report: (result: DrainResult) => void): Step {
  const drain = call('drain', async (context) => {
    await setDrained(context.engine, node, true);
    report(await untilDrained(context.engine, node, context));
  });
  return {
    changes: [otherChange('drain', displayName(node), 'its container keeps running')],
    operations: [drain],
  };
}

function undrainStep(node: FoundContainer): Step {
  const undrain = call('undrain', async (context) => {
    await setDrained(context.engine, node, false);
    await untilReady([node.node], { ...context, read: readerWithUnmanagedNodes(context) });
  });
  return {
    changes: [otherChange('undrain', displayName(node), 'it returns to the rotation')],
    operations: [undrain],
  };
}

function maintenanceStep(service: string, isOn: boolean): Step {
  const mode = isOn ? 'on' : 'off';
  return {
    changes: [otherChange('set', service, `maintenance mode ${mode}`)],
    operations: [call('maintenance', (context) => setMaintenance(service, mode, context))],
  };
}

/** @throws CliError `NODE_DOWN` */
async function setMaintenance(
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
