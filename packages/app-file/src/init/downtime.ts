/** What clients notice when a deploy replaces a service. */

import { NO_PORT } from '@rollcall/deploy';
import { sourceKey } from '../file/mount-keys.ts';
import { mappingAt } from '../file/values.ts';
import { ONE_OFF } from './known.ts';
import { hasDatabaseServer, isJob, isProxy } from './service-kind.ts';
import type { Service } from './services.ts';

export interface Downtime {
  readonly service: string;
  readonly runsAs: 'nodes' | 'container' | 'job';
  readonly effect: string;
}

const FILES =
  /\/((media|static)(files)?|uploads?|attachments|assets|public|logs?|cache|(\.local-)?storage)(\/|$)/;

/** A new image may replace the code in the first, and the second holds the state of one process. */
const EXCLUSIVE = /^\/var\/www(\/html)?$|\/\.[^/]+$/;

/**
 * Whether a service has writable mounts, on all of which its old and new nodes can overlap. Without a database server,
 * any of them may hold SQLite.
 */
export function sharesVolumes(service: Service, all: readonly Service[]): boolean {
  const written = service.mounts.filter(({ isReadOnly }) => !isReadOnly);
  if (written.length === 0) return false;
  if (isProxy(service)) return true;
  const twins = all.filter(
    (each) =>
      each !== service &&
      each.isEnabled &&
      each.baseImage === service.baseImage &&
      !isJob(each, all) &&
      !ONE_OFF.test(each.name),
  );
  const isShared = (source: string) =>
    source !== '' &&
    twins.some(({ mounts }) => mounts.some((each) => each.source === source && !each.isReadOnly));
  return (
    hasDatabaseServer(service, all) &&
    !/sqlite/i.test(Object.values(service.variables).join()) &&
    written.every(({ source, target }) => FILES.test(target) || (isShared(source) && !EXCLUSIVE.test(target)))
  );
}

/** @param mounts `x-rollcall.mounts` */
export function downtimes(services: readonly Service[], mounts: unknown): Downtime[] {
  return services
    .filter(({ isEnabled }) => isEnabled)
    .map((each) => {
      const { name: service, isNode } = each;
      if (isNode) return { service, runsAs: 'nodes', effect: nodeEffect(each, mounts) };
      if (isJob(each, services)) return { service, runsAs: 'job', effect: 'none' };
      return { service, runsAs: 'container', effect: 'unavailable until its successor has started' };
    });
}

function nodeEffect(service: Service, decisions: unknown): string {
  const { replicas = service['scale'], update_config: update } = mappingAt(service['deploy']);
  const { port, schedule } = mappingAt(service['x-rollcall']);
  // The reason is a mount that may not be shareable.
  const mounts = service.mounts.toSorted(
    (a, b) => Number(FILES.test(a.target)) - Number(FILES.test(b.target)),
  );
  const written = mounts.find(({ source, isReadOnly }) => {
    const decision = mappingAt(decisions)[sourceKey(source)];
    return (
      !isReadOnly && !/^(config|development)$/.test(String(mappingAt(decision)[service.name] ?? decision))
    );
  });
  const { order = written && !(Number(replicas) > 1) ? 'stop-first' : 'start-first' } = mappingAt(update);
  if (order !== 'stop-first' || schedule) return 'none';
  const reason = written ? `, because it writes to ${written.target}` : '';
  return `${port === NO_PORT ? 'jobs' : 'requests'} wait while it restarts${reason}`;
}
