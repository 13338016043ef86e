import { cpus, loadavg } from 'node:os';

/** The load average is host-wide, so count the host's cores even if this container may use fewer. */
const CORES = cpus().length;

/** Above this load per core, a process may wait seconds for the CPU. */
const MAX_LOAD_PER_CORE = 4;

/** @param load the one-minute load average */
export function isMachineBusy(load = loadavg()[0] ?? 0, cores = CORES): boolean {
  return load > MAX_LOAD_PER_CORE * cores;
}
