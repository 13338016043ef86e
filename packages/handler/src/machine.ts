import { cpus, loadavg } from 'node:os';

/** The cores of the machine, as the load is the machine's, too: this container may use fewer. */
const CORES = cpus().length;

/** With more processes for each core, any of them may wait for seconds. */
const MAX_LOAD_PER_CORE = 4;

/** @param load the average number of processes that ran or waited to, in the last minute */
export function isMachineBusy(load = loadavg()[0] ?? 0, cores = CORES): boolean {
  return load > MAX_LOAD_PER_CORE * cores;
}
