import { SHIPPER, WRITER } from '@rollcall/log-shipping';
import { defineService, PROGRAMS, type Service, type Stop, type StopLimit } from '@rollcall/supervision';
import { AGENT_FILE, LOG_SHIPPING_FILE } from './paths.ts';
import type { Role } from './role.ts';
import { settings } from './settings.ts';

const NODE = `${PROGRAMS}/node`;
const HANDLER_MAIN = '/opt/rollcall/node_modules/@rollcall/handler/dist/main.js';

/** The name of the s6 service that runs the Serf agent. */
export const AGENT = 'serf';

const LOG_SHIPPING_MAIN = '/opt/rollcall/node_modules/@rollcall/log-shipping/dist/main.js';
/** Saves memory in lightly loaded processes, with a smaller young generation and fewer V8 threads. */
const SMALL_HEAP = ['--max-semi-space-size=1', '--v8-pool-size=1'];

/**
 * Node deadlocks on exit if a background compilation is waiting for a garbage collection, which
 * `--optimize-for-size` makes far more likely (https://github.com/nodejs/node/issues/54918).
 */
const COMPILE_ON_MAIN_THREAD = ['--no-concurrent-sparkplug', '--no-concurrent-recompilation'];

/** A backend's handler does too little work to justify the 3 MB that V8's JIT compilers cost. */
const BACKEND_HANDLER = [NODE, ...SMALL_HEAP, '--no-opt', '--no-maglev', '--no-sparkplug', HANDLER_MAIN];

/**
 * A balancer's handler needs the JIT compilers because it counts every request. Without
 * `--optimize-for-size`, V8 does not shrink the heap after a burst.
 */
const HANDLER = [NODE, ...SMALL_HEAP, ...COMPILE_ON_MAIN_THREAD, '--optimize-for-size', HANDLER_MAIN];

const LOG_SHIPPING = [NODE, ...SMALL_HEAP, ...COMPILE_ON_MAIN_THREAD, LOG_SHIPPING_MAIN];

/** The stop timeout for services that exit after the drain. */
const STOP_TIMEOUT: StopLimit = {
  secondsVariable: settings.stopSeconds.name,
  defaultSeconds: settings.stopSeconds.fallback,
  extraMs: 50,
};

/**
 * Stop settings for a service that drains. The drain may use its entire timeout, and exiting can take seconds
 * on a busy host, so the service may keep running until the other services' stop timeout.
 */
export const drainingStop: Stop = {
  order: 1,
  limitMs: {
    secondsVariable: settings.drainSeconds.name,
    defaultSeconds: settings.drainSeconds.fallback,
    // Allow for the delay in delivering the signal.
    extraMs: 400,
  },
  overtimeMs: STOP_TIMEOUT,
};

/** Log shipping exits on its own within the container's stop timeout. This applies only if it hangs. */
const LOGS_STOP_MS = 60_000;

/**
 * The s6 services of every node. Serf and the role's services wait until the handler has prepared the node,
 * so nothing runs with an invalid configuration. On shutdown, the handler drains the node and makes Serf
 * leave, and then the role's services stop. If the handler is down or out of time, Serf leaves while they
 * stop.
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
    // Measured: more threads cost an eighth of Serf's idle CPU time, and the default GOGC costs 2 MB.
    environment: { GOMAXPROCS: '1', GOGC: '50' },
    isNodePart: true,
    // On SIGINT, Serf leaves the cluster (3 s at most) and exits. On SIGTERM, it exits without leaving.
    stop: { signal: 'SIGINT', order: 2, limitMs: STOP_TIMEOUT },
    log: 'prefixed',
    waits: true,
  }),
  // Log shipping is two processes so that the collector never blocks a service: the writer does no network
  // I/O.
  defineService({
    name: WRITER,
    command: [...LOG_SHIPPING, 'write', LOG_SHIPPING_FILE],
    isNodePart: true,
    stop: { order: 'last', limitMs: LOGS_STOP_MS },
    log: 'collector',
    optional: true,
  }),
  defineService({
    name: SHIPPER,
    command: [...LOG_SHIPPING, 'ship', LOG_SHIPPING_FILE],
    isNodePart: true,
    stop: { order: 'last', limitMs: LOGS_STOP_MS },
    log: 'prefixed',
    optional: true,
  }),
];

/**
 * Returns all s6 services of a node with this role. The role's services wait for the handler, and default to
 * the node's stop timeout.
 */
export function servicesOf({
  services,
  backendTags,
}: Pick<Role, 'services' | 'backendTags'>): readonly Service[] {
  const own = services.map((service) => ({
    ...service,
    waits: !service.onDemand,
    stop: { limitMs: STOP_TIMEOUT, ...service.stop },
  }));
  const node = nodeServices.map((service) =>
    backendTags && service.name === 'handler' ? { ...service, command: BACKEND_HANDLER } : service,
  );
  return [...node, ...own];
}
