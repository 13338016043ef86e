import { cpus, loadavg } from 'node:os';
import { until } from './until.ts';

/** Nodes and balancers are more patient while the load average is high, so a test of their timing waits for it to fall. */
export async function untilCalm(): Promise<void> {
  await until('the load average to fall', loadavg, { accept: ([load = 0]) => load < 2 * cpus().length });
}
