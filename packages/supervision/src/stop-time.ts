import { SupervisionError } from './errors.ts';
import type { Service, StopLimit } from './service.ts';

const DEFAULT_STOP_ORDER = 2;
const DEFAULT_STOP_TIMEOUT_MS = 3000;

/** The default `docker stop` timeout of 10 s, minus half a second for s6 itself and the final log lines. */
const MAX_TOTAL_MS = 9500;

/** A step that waits for a service to exit, using one of the scripts in its `data` directory. */
export interface StopStep {
  readonly name: string;
  readonly script: 'stop' | 'overtime';
  readonly limit: StopLimit;
}

/** Returns the ordered groups of steps that run in parallel, excluding `last` services. */
export function stopOrders(services: readonly Service[]): StopStep[][] {
  const orderOf = ({ stop }: Service) => stop?.order ?? DEFAULT_STOP_ORDER;
  const orders = [...new Set(services.map(orderOf))]
    .filter((order) => order !== 'last')
    .sort((a, b) => a - b);
  const groups = orders.map((order) => services.filter((service) => orderOf(service) === order));
  return [...groups, []]
    .map((together, index) => [
      ...together.map(stopStep),
      ...(groups[index - 1] ?? []).flatMap(overtimeSteps),
    ])
    .filter((steps) => steps.length > 0);
}

export function stopStep({ name, stop }: Service): StopStep {
  return { name, script: 'stop', limit: stop?.limitMs ?? DEFAULT_STOP_TIMEOUT_MS };
}

function overtimeSteps({ name, stop }: Service): StopStep[] {
  return stop?.overtimeMs === undefined ? [] : [{ name, script: 'overtime', limit: stop.overtimeMs }];
}

/**
 * Checks that the services stop within the default timeout of `docker stop`. Timeouts read from variables
 * count at their defaults, because a user who raises one also raises the container's stop timeout.
 *
 * @throws SupervisionError `STOP_TOO_LONG`
 */
export function checkStopTime(services: readonly Service[]): void {
  const slowest = stopOrders(services).map(
    (together) => together.toSorted((a, b) => limitOf(b) - limitOf(a))[0],
  );
  const parts = slowest.filter((step) => step !== undefined);
  const total = parts.reduce((sum, step) => sum + limitOf(step), 0);
  if (total <= MAX_TOTAL_MS) return;
  const sum = parts.map((step) => `${step.name} ${limitOf(step)} ms`).join(' + ');
  throw new SupervisionError(
    'STOP_TOO_LONG',
    `The services may take ${total} ms to stop (${sum}), but only ${MAX_TOTAL_MS} ms fit in the 10 s timeout of docker stop`,
  );
}

function limitOf({ limit }: StopStep): number {
  return typeof limit === 'number' ? limit : limit.defaultSeconds * 1000 + limit.extraMs;
}
