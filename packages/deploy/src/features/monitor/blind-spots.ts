import type { Expected } from '@rollcall/monitor';
import { containersOf } from '@rollcall/monitor/internal';
import type { FoundContainer } from '../../model/container.ts';
import { plainContainers } from '../../model/labels.ts';
import type { Cluster } from '../../state/cluster.ts';
import { findMonitor } from './client.ts';
import { isReachable } from './expected.ts';

const MYSQL_PORT = 3306;

/** Describes what the monitor cannot see, but only after the command that has created the container or the monitor. */
export function newBlindSpots(before: Cluster, after: Cluster, expected: Expected): string[] {
  const isNewMonitor = findMonitor(before)?.id !== findMonitor(after)?.id;
  const known = isNewMonitor ? [] : plainContainers(before).map(({ id }) => id);
  const created = plainContainers(after).filter(
    ({ id, state }) => state === 'running' && !known.includes(id),
  );
  return [...new Set(created.flatMap((each) => blindSpot(each, after, expected) ?? []))];
}

function blindSpot(container: FoundContainer, cluster: Cluster, expected: Expected): string | undefined {
  const { id, service, spec } = container;
  if (!isReachable(container, cluster))
    return `${service} is not monitored, because it shares no network with the monitor`;
  const target = containersOf(expected).find((each) => each.id === id);
  if (!target) return undefined;
  if (target.ports.length === 0 || target.ports.includes(MYSQL_PORT))
    return `the monitor reports when ${service} exits, but not when it hangs or is unhealthy`;
  const [check = 'NONE'] = spec?.extras?.healthcheck?.test ?? [];
  return check === 'NONE' ? undefined : `the monitor checks the ports of ${service}, but not its healthcheck`;
}
