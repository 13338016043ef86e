import { SHIPPER, WRITER } from '@rollcall/log-shipping';
import { defineService, PROGRAMS, type Service, type Stop, type StopLimit } from '@rollcall/supervision';
import { AGENT_FILE, LOG_SHIPPING_FILE } from './paths.ts';
import type { Role } from './role.ts';
import { settings } from './settings.ts';

const NODE = `${PROGRAMS}/node`;
const HANDLER_MAIN = '/opt/rollcall/node_modules/@rollcall/handler/dist/main.js';

/** The service that is this node's member of the cluster. */
export const AGENT = 'serf';

const LOG_SHIPPING_MAIN = '/opt/rollcall/node_modules/@rollcall/log-shipping/dist/main.js';
/** For processes that do little at a time. Each of the threads that this leaves out takes memory, too. */
const SMALL_HEAP = ['--max-semi-space-size=1', '--v8-pool-size=1'];

/** The handler of a node with an app does so little that Node's compilers cost more than they save: 3 MB. */
const HANDLER_BESIDE_APP = [NODE, ...SMALL_HEAP, '--no-opt', '--no-maglev', '--no-sparkplug', HANDLER_MAIN];

/** A balancer's handler needs the compilers, because it counts every request. By default, V8 keeps the heap of a burst. */
const HANDLER = [NODE, ...SMALL_HEAP, '--optimize-for-size', HANDLER_MAIN];

/** For what ends after the drain. */
const STOP_LIMIT: StopLimit = {
  secondsVariable: settings.stopSeconds.name,
  defaultSeconds: settings.stopSeconds.fallback,
  extraMs: 50,
};

/**
 * The stop of a service that drains. It may use all of the drain's time, so it has until the others have to be down for its own
 * end: on a busy machine that takes seconds.
 */
export const drainingStop: Stop = {
  order: 1,
  limitMs: {
    secondsVariable: settings.drainSeconds.name,
    defaultSeconds: settings.drainSeconds.fallback,
    // The signal takes a moment to reach it.
    extraMs: 400,
  },
  overtimeMs: STOP_LIMIT,
};

/** They end in the container's own time: this is for one that hangs. */
const LOGS_STOP_MS = 60_000;

/**
 * The services of every node. Serf and those of the role wait until the handler has prepared the node: with a bad
 * configuration nothing runs. When the node stops, first the handler drains it and has Serf leave, then the role's
 * services end. Without time or a handler for that, Serf leaves by itself meanwhile.
 */
export const nodeServices: readonly Service[] = [
  defineService({
    name: 'handler',
    command: HANDLER,
    isNodePart: true,
    readiness: { by: 'notification', fd: 3 },
    stop: drainingStop,
    log: 'json',
  }),
  defineService({
    name: AGENT,
    command: [`${PROGRAMS}/serf`, 'agent', '-config-file', AGENT_FILE],
    // More threads cost an eighth of its CPU time at rest, and Go's usual room for garbage 2 MB (measured).
    environment: { GOMAXPROCS: '1', GOGC: '50' },
    isNodePart: true,
    // By SIGINT it leaves, for 3 s at most, then ends. By SIGTERM it only ends.
    stop: { signal: 'SIGINT', order: 2, limitMs: STOP_LIMIT },
    log: 'prefixed',
    waits: true,
  }),
  // Two processes, as no service may wait for the collector: the first one only writes to files.
  defineService({
    name: WRITER,
    command: [NODE, ...SMALL_HEAP, LOG_SHIPPING_MAIN, 'write', LOG_SHIPPING_FILE],
    isNodePart: true,
    stop: { order: 'last', limitMs: LOGS_STOP_MS },
    log: 'collector',
    optional: true,
  }),
  defineService({
    name: SHIPPER,
    command: [NODE, ...SMALL_HEAP, LOG_SHIPPING_MAIN, 'ship', LOG_SHIPPING_FILE],
    isNodePart: true,
    stop: { order: 'last', limitMs: LOGS_STOP_MS },
    log: 'prefixed',
    optional: true,
  }),
];

/**
 * All services of a node with this role. The role's own wait, too, and end by the node's limit unless they have another.
 */
export function servicesOf({
  services,
  backendTags,
}: Pick<Role, 'services' | 'backendTags'>): readonly Service[] {
  const own = services.map((service) => ({
    ...service,
    waits: true,
    stop: { limitMs: STOP_LIMIT, ...service.stop },
  }));
  const node = nodeServices.map((service) =>
    backendTags && service.name === 'handler' ? { ...service, command: HANDLER_BESIDE_APP } : service,
  );
  return [...node, ...own];
}
