/** How nodes respond to the CLI. Gossip takes no time, and there is no traffic. */
import { STATUS_FILE } from '@rollcall/handler';
import type { BalancerView, ReadStatus } from '../cluster/node-status.ts';
import type { ExecResult } from '../engine/engine.ts';
import type { MemoryContainer, MemoryHost } from './memory-host.ts';
import { clock } from './virtual-clock.ts';

export const STARTUP_MS = 150;

export function isServing({ state, isDrained, startedAt }: MemoryContainer): boolean {
  return state === 'running' && !isDrained && clock.now >= startedAt + STARTUP_MS;
}

/** Any command other than a drain, an undrain or a status succeeds without output. */
export function execIn(
  host: MemoryHost,
  id: string,
  [program, argument]: readonly string[],
): ExecResult | undefined {
  const container = host.containers.get(id);
  if (container?.state !== 'running') return undefined;
  if (program?.endsWith('s6-svc')) container.isDrained = argument === '-1';
  return {
    exitCode: 0,
    stdout: argument === STATUS_FILE ? JSON.stringify(statusOf(container, host)) : '',
    stderr: '',
  };
}

function statusOf({ id, desired, isDrained }: MemoryContainer, host: MemoryHost): ReadStatus {
  const { node = '', role = 'backend' } = desired ?? {};
  const roleStatus = role === 'balancer' ? viewOf(host) : {};
  return { node, boot: id, role, phase: isDrained ? 'drained' : 'running', members: [], roleStatus };
}

function viewOf(host: MemoryHost): BalancerView {
  const servers = host.all.flatMap((each): BalancerView['servers'] => {
    const { id: boot, state, desired, isDrained } = each;
    if (state !== 'running' || desired?.role !== 'backend') return [];
    const {
      node,
      spec: { service = '' },
    } = desired;
    return [
      {
        node,
        service,
        boot,
        state: isDrained ? 'maint' : 'ready',
        up: isServing(each),
        inFlight: 0,
        suspect: false,
      },
    ];
  });
  const services = [...new Set(servers.map(({ service }) => service))].map((service) => ({
    service,
    routes: [`/${service}`],
  }));
  return { servers, services, refused: [], refusedClaims: [], stories: {} };
}
