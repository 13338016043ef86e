/** Plans the changes to which containers receive requests: `add`, `remove`, `drain` and `maintenance`. */

import { otherChange } from '../execute/change.ts';
import type { DrainResult } from '../execute/drain.ts';
import { disconnectApps } from '../execute/networks.ts';
import { call, type Step } from '../execute/steps.ts';
import {
  connectApp,
  disconnectUnlessAdded,
  drainNode,
  setMaintenance,
  undrainNode,
} from '../execute/traffic.ts';
import { type DesiredContainer, displayName, type FoundContainer } from '../model/container.ts';
import type { EngineContainer } from '../model/engine-container.ts';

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
    operations: [call('connect app', (context) => connectApp(app, context)), ...operations],
    // The original error is more useful than a failure of this cleanup.
    always: [call('disconnect app', (context) => disconnectUnlessAdded(app, context).catch(() => undefined))],
  };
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
  return {
    changes: [otherChange('drain', displayName(node), 'its container keeps running')],
    operations: [call('drain', async (context) => report(await drainNode(node, context)))],
  };
}

function undrainStep(node: FoundContainer): Step {
  return {
    changes: [otherChange('undrain', displayName(node), 'it returns to the rotation')],
    operations: [call('undrain', (context) => undrainNode(node, context))],
  };
}

function maintenanceStep(service: string, isOn: boolean): Step {
  const mode = isOn ? 'on' : 'off';
  return {
    changes: [otherChange('set', service, `maintenance mode ${mode}`)],
    operations: [call('maintenance', (context) => setMaintenance(service, mode, context))],
  };
}
